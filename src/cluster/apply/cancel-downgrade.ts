/** Cancels an unfinished downgrade before containers are removed, because only they show which release ran last. */
import type { ActionContext } from '../../action-context.js';
import { findUnfinishedDowngrade } from '../gather/image-change.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { withImage } from '../plan/plan-adoption.js';
import { saveRecord } from './save-record.js';

/** Saves the newer image again if a downgrade is unfinished. Returns whether it did. */
export async function cancelDowngrade(
  observed: ObservedEnsemble,
  { engine, observer }: ActionContext,
): Promise<boolean> {
  const { name, record } = observed;
  const newer = await findUnfinishedDowngrade(engine, observed);
  if (!record || !newer) return false;
  await saveRecord(engine, withImage(record, newer));
  observer.warn(
    `The unfinished downgrade of ensemble "${name}" to ${record.image.used} was cancelled. Its image is ${newer.used} again`,
  );
  return true;
}
