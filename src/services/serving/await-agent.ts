/** Finds out whether an agent runs, without which no container gets back into service. */
import type { ContainerDetails, ContainerSummary } from '../../engine/index.js';
import type { ZkdError } from '../../errors.js';
import { waitUntil } from '../../runtime/async/retry-until.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import {
  agentLeasePath,
  describeAgentWait,
  findAgent,
  findLeaseHolder,
  findMismatch,
  startAgentCommand,
} from '../registry/index.js';
import { POLL_INTERVAL_MS, type ServingContext } from './instance.js';

export async function isAgentRunning({ engine, session, root }: ServingContext): Promise<boolean> {
  const path = agentLeasePath((await engine.identify()).id, root);
  return (await findLeaseHolder(session, path)) !== undefined;
}

/**
 * Returns whether an automatic agent is running and skips the container, and warns about that. Nobody has chosen that
 * agent's containers, so a missing record is then no failure.
 */
export async function isSkippedByAgent(container: ContainerDetails, context: ServingContext): Promise<boolean> {
  const { engine, session, root, observer } = context;
  const { rules, filter } = await findAgent(session, (await engine.identify()).id, root);
  if (!rules?.isAutomatic) return false;
  const containers = await engine.listContainers({});
  const cause = findMismatch(container, { ...context, ...rules, filter }, () => containers);
  if (cause !== undefined) observer.warn(`${container.name} is not registered: ${cause}`);
  return cause !== undefined;
}

/** Returns whether an agent is running that is expected to register the container. */
export const hasAgentFor = async (container: ContainerDetails, context: ServingContext): Promise<boolean> =>
  (await isAgentRunning(context)) && !(await isSkippedByAgent(container, context));

/** Waits for an agent before a container is stopped. After the timeout, it rejects with the error of `toError`. */
export async function awaitAgent(
  container: ContainerSummary,
  context: ServingContext,
  toError: (suggestions: readonly Suggestion[]) => ZkdError,
): Promise<void> {
  const { engine, session, root, cluster, observer, signal, timeoutMs } = context;
  if (await isAgentRunning(context)) return;
  const agent = await findAgent(session, (await engine.identify()).id, root);
  const containers = await engine.listContainers({});
  const command = startAgentCommand(agent, {
    root,
    chroot: session.chroot,
    cluster,
    containers,
    unregistered: [container],
  });
  observer.warn(describeAgentWait(command));
  if (await waitUntil(() => isAgentRunning(context), { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal })) return;
  throw toError([command]);
}
