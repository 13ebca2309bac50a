/** The lease that lets only one process at a time replace or remove the containers of a service. */
import { acquireServiceLease, bindToLease, type Clients, type ServiceWork } from '../registry/index.js';
import type { DeploymentContext } from './context.js';

/** Waits for the lease, and returns an engine and a session that are bound to it. It ends with the session. */
export async function leaseService(
  service: string,
  work: ServiceWork['work'],
  context: DeploymentContext,
): Promise<Clients> {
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
  return bindToLease(context, lease, { timeoutMs, signal, onDelay });
}
