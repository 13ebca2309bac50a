/** The lease that lets only one process at a time replace or remove the containers of a service. */
import { withCleanUp } from '../../runtime/async/clean-up.js';
import {
  acquireServiceLease,
  bindToLease,
  runUnderLease,
  type Clients,
  type LeaderLease,
  type ServiceWork,
} from '../registry/index.js';
import { unlessMissing } from '../../zookeeper/index.js';
import type { DeploymentContext } from './context.js';

/** Waits for the lease, and returns an engine and a session that are bound to it. It ends with the session. */
export async function leaseService(
  service: string,
  work: ServiceWork['work'],
  context: DeploymentContext,
): Promise<Clients> {
  const { clients } = await takeLease(service, work, context);
  return clients;
}

async function takeLease(
  service: string,
  work: ServiceWork['work'],
  context: DeploymentContext,
): Promise<{ readonly lease: LeaderLease; readonly clients: Clients }> {
  const { engine, session, observer, signal, timeoutMs } = context;
  const { id: engineId } = await engine.identify();
  const onWait = (holder: string): void => observer.warn(`Waiting for another rollout, removal or delivery: ${holder}`);
  const lease = await acquireServiceLease(
    session,
    { engineId, service, work, outageTimeoutMs: timeoutMs },
    signal,
    onWait,
  );
  const onDelay = (warning: string): void => observer.warn(warning);
  return { lease, clients: bindToLease(context, lease, { timeoutMs, signal, onDelay }) };
}

/** Runs `work` under the lease of a rollout, and then releases it, because the session goes on to other work. */
export function withServiceLease<Result>(
  service: string,
  context: DeploymentContext,
  work: (leased: DeploymentContext) => Promise<Result>,
): Promise<Result> {
  return withCleanUp(async (defer) => {
    const { lease, clients } = await takeLease(service, 'rollout', context);
    // Other work of this session may be waiting in the same queue.
    defer(() => unlessMissing(context.session.delete(lease.path)));
    const leased: DeploymentContext = { ...context, ...clients, drainedIds: new Set() };
    return runUnderLease(leased.engine, () => work(leased));
  });
}
