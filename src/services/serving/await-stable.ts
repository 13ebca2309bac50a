/** `containers run --wait`: waits until the containers are registered, and have not crashed at their start. */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { isRestartedOnPurpose, effectiveHealth } from '../registry/index.js';
import {
  awaitRegistered,
  checkRegistered,
  POLL_INTERVAL_MS,
  type AwaitRequest,
  type RegistrationCheck,
} from './await-registered.js';
import { CrashWatch } from './crash-watch.js';
import { HealthWait } from './health-wait.js';
import { notReadyError } from './not-ready-error.js';

const STABILITY_PERIOD_MS = 2000;

/** Returns how long a container without a health check has to keep running. A broken program usually exits sooner. */
export const stabilityPeriodMs = (timeoutMs: number): number => Math.min(STABILITY_PERIOD_MS, timeoutMs);

/**
 * Resolves when all containers are registered, and those without a health check have been running for the stability
 * period since their last start. One that exits with 0 after the registration causes only a warning. Rejects like
 * {@link awaitRegistered}.
 */
export async function awaitStable(session: ZooKeeperSession, engine: Engine, request: AwaitRequest): Promise<void> {
  const wait = new HealthWait(request);
  await awaitRegistered(session, engine, request, wait);
  const crashes = new CrashWatch(session, engine, request.toleratedCrashes);
  const awaited = new Set(request.containers);
  let unready: string[] = [];
  let check!: RegistrationCheck;
  const poll = async (): Promise<'stable' | 'exited' | undefined> => {
    const latestStartMs = (await engine.readClock()) - stabilityPeriodMs(request.timeoutMs);
    check = await checkRegistered(session, engine, request);
    const failed: string[] = [];
    unready = [];
    for (const id of awaited) {
      const container = await engine.findContainer(id);
      wait.extendIfStarting(container);
      if (container?.exitCode === 0 && !(await isRestartedOnPurpose(session, engine, id))) {
        request.observer?.warn(`${container.name} was registered, but has already exited with code 0`);
        awaited.delete(id);
      } else if (check.missing.includes(id) || !isStable(container, latestStartMs)) {
        unready.push(id);
        if (check.exited.includes(id) || (await crashes.hasFailed(container))) failed.push(id);
      }
    }
    if (unready.length === 0) return 'stable';
    request.onWait?.(unready.length);
    if (failed.length === 0) return undefined;
    // The others may only have needed more time.
    unready = unready.filter((id) => failed.includes(id) || check.missing.includes(id));
    return 'exited';
  };
  const outcome = await wait.until(poll, POLL_INTERVAL_MS);
  if (outcome === 'stable') return;
  const summary =
    outcome === 'exited' ? 'did not all keep running' : `were not all ready within ${formatDurationMs(wait.timeoutMs)}`;
  throw await notReadyError(session, engine, request, { summary, containers: unready, listing: check });
}

export function isStable(container: ContainerDetails | undefined, latestStartMs: number): boolean {
  if (container?.state !== 'running') return false;
  return effectiveHealth(container) !== null || Date.parse(container.startedAt ?? '') <= latestStartMs;
}
