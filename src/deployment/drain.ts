/** `containers drain` and `undrain`. */
import type { ServerState } from '../balancer/index.js';
import { readConnections } from '../engine/index.js';
import { ZkdError } from '../errors.js';
import { planDrainMark, SERVICE_LABEL } from '../registry/index.js';
import { retryUntil } from '../runtime/async/retry-until.js';
import type { ChangePlan } from '../runtime/change.js';
import { formatDurationMs } from '../runtime/text/quantities.js';
import { cmd } from '../runtime/text/suggestion.js';
import { awaitServing } from './await-serving.js';
import {
  findInstance,
  createBalancerQuery,
  POLL_INTERVAL_MS,
  type DeploymentContext,
  type Instance,
} from './instance.js';

export interface DrainResult {
  readonly container: string;
  readonly services: readonly string[];
  readonly changed: boolean;
}

async function planMark(
  { container, view, registrations, services }: Instance,
  mark: 'drained' | 'replaced' | null,
  { session }: DeploymentContext,
): Promise<ChangePlan<DrainResult>> {
  const plan = await planDrainMark(session, view, { containerId: container.id, registrations, mark });
  const resultOf = (changed: boolean): DrainResult => ({ container: container.name, services, changed });
  return {
    preview: async () => resultOf(await plan.preview()),
    apply: async () => resultOf(await plan.apply()),
  };
}

/** Plans a drain. Its verification rejects with `timeout` if connections stay open; the container remains drained. */
export async function planDrain(
  name: string,
  context: DeploymentContext,
  kind: 'drained' | 'replaced' = 'drained',
): Promise<ChangePlan<DrainResult>> {
  const instance = await findInstance(name, context);
  return { ...(await planMark(instance, kind, context)), verify: () => waitUntilIdle(instance, context) };
}

/** Plans the end of a drain. Its verification waits until the container gets requests. */
export async function planUndrain(name: string, context: DeploymentContext): Promise<ChangePlan<DrainResult>> {
  const instance = await findInstance(name, context);
  return { ...(await planMark(instance, null, context)), verify: () => awaitServing(instance, context) };
}

/** Waits until no balancer has the instance and its connections have ended. Rejects with `timeout`. */
export async function waitUntilIdle(instance: Instance, context: DeploymentContext): Promise<void> {
  const { engine, observer, signal, timeoutMs } = context;
  const { container, registrations } = instance;
  if (container.state !== 'running') return;
  const queryBalancers = await createBalancerQuery(instance, ({ state }) => state !== 'absent', context);
  const ports = [
    Number(container.labels[SERVICE_LABEL.port]),
    ...registrations.map(
      ({ port }) => container.ports.find(({ hostPort }) => hostPort === port)?.containerPort ?? port,
    ),
  ];
  const step = `drain ${container.name}`;
  let cause = '';
  const look = async (): Promise<true | undefined> => {
    const states = await queryBalancers();
    const behind = states.find(({ state }) => state !== 'absent');
    const inside = behind ? [] : await readConnections(engine, container.id);
    if (!inside && states.length === 0)
      observer.warn(`the connections of ${container.name} cannot be counted: it has no "cat", and no balancer here`);
    if (!behind) checkIdentified(instance, states);
    const open = Math.max(
      inside?.filter(({ localPort }) => ports.includes(localPort)).length ?? 0,
      states.reduce((sum, { connections }) => sum + connections, 0),
    );
    cause = behind
      ? `balancer "${behind.balancer}" has not let it go`
      : `it has ${open} open connection${open === 1 ? '' : 's'}`;
    observer.update(step, cause);
    return (!behind && open === 0) || undefined;
  };
  observer.start(step);
  const isDone = await retryUntil(look, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal });
  observer.end(step, isDone ? 'done' : 'failed');
  if (isDone) return;
  throw new ZkdError(
    'timeout',
    `Container "${container.name}" is out of service, but after ${formatDurationMs(timeoutMs)} ${cause}`,
    {
      suggestions: [cmd`zkd containers drain ${container.name} --timeout 10m`],
      details: { name: container.name },
    },
  );
}

/** Rejects if a balancer may still use a published port of the instance. Only a record has the host's address. */
function checkIdentified({ container, registrations }: Instance, states: readonly ServerState[]): void {
  if (registrations.length > 0) return;
  for (const { balancer, unidentifiedPorts } of states) {
    const published = container.ports.find(({ hostPort }) => unidentifiedPorts.includes(hostPort));
    if (!published) continue;
    throw new ZkdError(
      'timeout',
      `Container "${container.name}" is marked as drained, but it has no record, so zkd cannot tell whether the server with port ${published.hostPort} in balancer "${balancer}" is this container`,
      { suggestions: ['Start the agent, and run the command again'], details: { name: container.name, balancer } },
    );
  }
}
