/** The lease that lets only one process at a time replace, remove or update the containers of a service. */
import { acquireLease, bindToLease, serviceLeasePath, type Clients } from '../registry/index.js';
import type { DeploymentContext } from './instance.js';

/** Waits for the lease, and returns an engine and a session that are bound to it. It ends with the session. */
export async function acquireServiceLease(service: string, context: DeploymentContext): Promise<Clients> {
  const { engine, session, observer, signal, timeoutMs } = context;
  const { id: engineId } = await engine.identify();
  const path = serviceLeasePath(engineId, service);
  const onWait = (holder: string): void => observer.warn(`Waiting for another rollout, removal or delivery: ${holder}`);
  const lease = await acquireLease(session, path, signal, onWait);
  const onDelay = (warning: string): void => observer.warn(warning);
  return bindToLease(context, lease, { timeoutMs, signal, onDelay });
}
