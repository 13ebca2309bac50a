/** Waits until no other zkd process is working on an incomplete ensemble. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { rollContainerName } from '../model/names.js';
import { containersOf, volumeKey, type ObservedEnsemble } from '../observe/observe.js';
import { membersOf } from '../observe/addresses.js';
import { step } from '../../runtime/step-observer.js';
import { waitUntil } from '../../runtime/async/retry-until.js';
import type { ActionContext } from '../../action-context.js';

/** An incomplete ensemble counts as abandoned after this time without a change. */
const IDLE_MS = 2000;
/**
 * The same limit during a rolling restart. It is longer, because stopping a server may show no change for ten seconds.
 */
const IDLE_DURING_ROLL_MS = 12_000;
const POLL_INTERVAL_MS = 200;

export interface IdleWaitOptions extends Pick<ActionContext, 'observer' | 'signal'> {
  readonly name: string;
  readonly timeoutMs: number;
}

const requiredIdleMs = (observed: ObservedEnsemble): number =>
  containersOf(observed).some(({ container }) => container.name === rollContainerName(observed.name))
    ? IDLE_DURING_ROLL_MS
    : IDLE_MS;

/**
 * Returns whether the ensemble looks incomplete: a container was never started, or a member has neither a container nor
 * data. A member also seems to have neither if it was created while zkd was listing the volumes and the containers.
 */
function isIncomplete(observed: ObservedEnsemble): boolean {
  const hasData = (id: number): boolean =>
    observed.volumes.has(volumeKey(id, 'data')) && observed.volumes.has(volumeKey(id, 'datalog'));
  const isLost = ({ id }: { readonly id: number }): boolean => !observed.members.has(id) && !hasData(id);
  return (
    containersOf(observed).some(({ container }) => container.state === 'created') || membersOf(observed).some(isLost)
  );
}

const fingerprintOf = (observed: ObservedEnsemble): string =>
  JSON.stringify([
    containersOf(observed).map(({ id, container }) => [id, container.id, container.state]),
    observed.networks.length,
    [...observed.volumes.keys()].sort(),
  ]);

/**
 * Observes the ensemble, and waits until it is complete or nothing has changed for a while. If it is incomplete,
 * another zkd process may be working on it, or may have been killed. A process that is merely slow is treated as dead,
 * and is prevented from continuing; see name-reservation.ts.
 */
export async function waitUntilIdle(
  observeEnsemble: () => Promise<ObservedEnsemble>,
  options: IdleWaitOptions,
): Promise<ObservedEnsemble> {
  const observed = await observeEnsemble();
  if (!isIncomplete(observed)) return observed;
  const stepName = `check whether another zkd process is creating ensemble "${options.name}"`;
  return step(options, stepName, () => pollUntilIdle(observed, observeEnsemble, options), {
    note: (result) => (isIncomplete(result) ? 'no; continuing its work' : 'yes; it has finished'),
  });
}

async function pollUntilIdle(
  initial: ObservedEnsemble,
  observeEnsemble: () => Promise<ObservedEnsemble>,
  { name, timeoutMs, signal }: IdleWaitOptions,
): Promise<ObservedEnsemble> {
  let observed = initial;
  let changedAt = performance.now();
  const isIdle = async (): Promise<boolean> => {
    const next = await observeEnsemble();
    if (fingerprintOf(next) !== fingerprintOf(observed)) changedAt = performance.now();
    observed = next;
    return !isIncomplete(observed) || performance.now() - changedAt >= requiredIdleMs(observed);
  };
  const limitMs = Math.max(timeoutMs, 2 * requiredIdleMs(initial));
  if (await waitUntil(isIdle, { timeoutMs: limitMs, intervalMs: POLL_INTERVAL_MS, signal })) return observed;
  throw new ZkdError('conflict', `Another zkd process is still creating ensemble "${name}"`, {
    suggestions: [cmd`zkd cluster status ${name}`],
    details: { cluster: name },
  });
}
