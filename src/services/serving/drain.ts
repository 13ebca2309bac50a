/** Plans `containers drain` and `containers undrain`. */
import type { ServerState } from '../balancer/index.js';
import { readConnections } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { hasAddress, planDrainMark, SERVICE_LABEL, waitAgainIfDelayed } from '../registry/index.js';
import type { ChangePlan } from '../../runtime/change.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { awaitServing } from './await-serving.js';
import { findInstance, createBalancerQuery, POLL_INTERVAL_MS, type ServingContext, type Instance } from './instance.js';
import { step } from '../../runtime/step-observer.js';
import { waitUntil } from '../../runtime/async/retry-until.js';
import { formatCount } from '../../runtime/text/plural.js';

export interface DrainResult {
  readonly container: string;
  readonly services: readonly string[];
  readonly changed: boolean;
}

async function planMark(
  { container, view, registrations, services }: Instance,
  mark: 'drained' | 'replaced' | null,
  { session, drainedIds }: ServingContext,
): Promise<ChangePlan<DrainResult>> {
  const plan = await planDrainMark(session, view, { containerId: container.id, registrations, mark });
  const resultOf = (changed: boolean): DrainResult => ({ container: container.name, services, changed });
  return {
    preview: async () => resultOf(await plan.preview()),
    async apply() {
      if (mark !== null) drainedIds?.add(container.id);
      const changed = await plan.apply();
      if (mark === null) drainedIds?.delete(container.id);
      return resultOf(changed);
    },
  };
}

/** Plans a drain. Its verification rejects with `timeout` if connections stay open; the container remains drained. */
export async function planDrain(
  containerId: string,
  context: ServingContext,
  kind: 'drained' | 'replaced' = 'drained',
): Promise<ChangePlan<DrainResult>> {
  const instance = await findInstance(containerId, context);
  warnIfDrainIsIgnored(instance, context);
  return { ...(await planMark(instance, kind, context)), verify: () => waitUntilIdle(instance, context) };
}

/** Warns about clients that do not read the drain state in the instance's records. */
export function warnIfDrainIsIgnored({ container, usesDubbo }: Instance, { observer }: ServingContext): void {
  if (!usesDubbo) return;
  observer.warn(
    `Dubbo's consumers ignore a drain, and keep calling ${container.name}. Take it offline with Dubbo's own tools`,
  );
}

/** Plans the end of a drain. Its verification waits until the container gets requests. */
export async function planUndrain(containerId: string, context: ServingContext): Promise<ChangePlan<DrainResult>> {
  const instance = await findInstance(containerId, context);
  return { ...(await planMark(instance, null, context)), verify: () => awaitServing(instance, context) };
}

/** Waits until no balancer uses the instance and its connections have closed. Rejects with `timeout` otherwise. */
export function waitUntilIdle(instance: Instance, context: ServingContext): Promise<void> {
  return waitAgainIfDelayed(context.engine, () => pollUntilIdle(instance, context));
}

async function pollUntilIdle(instance: Instance, context: ServingContext): Promise<void> {
  const { observer, signal, timeoutMs } = context;
  const { name, state } = instance.container;
  if (state !== 'running') return;
  const queryBalancers = await createBalancerQuery(instance, (server) => server.state !== 'absent', context);
  const stepName = `drain ${name}`;
  let cause = '';
  const isIdle = async (): Promise<boolean> => {
    const usage = await readUsage(instance, await queryBalancers(), context);
    cause = usage.description;
    observer.update(stepName, cause);
    return usage.isIdle;
  };
  const wait = (): Promise<boolean> => waitUntil(isIdle, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal });
  if (await step(context, stepName, wait, { isSuccess: (isDone) => isDone })) return;
  const message = `Container "${name}" is out of service, but after ${formatDurationMs(timeoutMs)} ${cause}`;
  throw new ZkdError('timeout', message, {
    suggestions: [cmd`zkd containers drain ${name} --timeout 10m`],
    details: { name },
  });
}

/** Returns whether a drained instance is idle, and describes what still uses it. */
async function readUsage(
  instance: Instance,
  states: readonly ServerState[],
  { engine, observer }: ServingContext,
): Promise<{ readonly isIdle: boolean; readonly description: string }> {
  const { container } = instance;
  const outdated = states.find(({ state }) => state !== 'absent');
  if (outdated) return { isIdle: false, description: `balancer "${outdated.balancer}" has not removed it yet` };
  const connections = await readConnections(engine, container.id);
  if (!connections && states.length === 0)
    observer.warn(
      `The connections of ${container.name} cannot be counted: it has no "cat" command, and no balancer on this engine`,
    );
  checkIdentified(instance, states);
  const ports = listServicePorts(instance);
  const countInContainer = connections?.filter(({ localPort }) => ports.includes(localPort)).length ?? 0;
  const countInBalancers = states.reduce((sum, state) => sum + state.connections, 0);
  const count = Math.max(countInContainer, countInBalancers);
  return { isIdle: count === 0, description: `it has ${formatCount(count, 'open connection')}` };
}

/**
 * Returns the ports inside the container on which the instance accepts requests. A published port in a record is mapped
 * to its container port.
 */
function listServicePorts({ container, registrations }: Instance): number[] {
  const toContainerPort = (port: number): number =>
    container.ports.find(({ hostPort }) => hostPort === port)?.containerPort ?? port;
  const labelledPort = Number(container.labels[SERVICE_LABEL.port]);
  return [labelledPort, ...registrations.filter(hasAddress).map(({ port }) => toContainerPort(port))];
}

/**
 * Throws if a balancer may still use a published port of an instance that has no record. Without a record, zkd does not
 * know the instance's host address, so it cannot tell which of the balancer's servers is this instance.
 */
function checkIdentified({ container, registrations }: Instance, states: readonly ServerState[]): void {
  if (registrations.length > 0) return;
  for (const { balancer, unidentifiedPorts } of states) {
    const published = container.ports.find(({ hostPort }) => unidentifiedPorts.includes(hostPort));
    if (!published) continue;
    throw new ZkdError(
      'timeout',
      `Container "${container.name}" is marked as drained, but it is not registered, so zkd cannot tell whether the server with port ${published.hostPort} in balancer "${balancer}" is this container`,
      {
        suggestions: [
          cmd`zkd containers inspect ${container.name}`,
          'Run this command again once the container is registered',
        ],
        details: { name: container.name, balancer },
      },
    );
  }
}
