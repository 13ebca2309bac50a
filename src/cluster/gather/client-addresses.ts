/** Finds the releases that would run when a change removes the client addresses from the server list. */
import type { ActionContext } from '../../action-context.js';
import type { EnsembleView } from '../health/view.js';
import { imageVersion, versionOfTag } from '../model/image-version.js';
import type { EnsembleRecord } from '../model/record.js';
import { isNeverStarted, type ObservedEnsemble } from '../observe/observe.js';
import {
  describeLastChance,
  findClosingVersion,
  findRemoval,
  refuseClosedPorts,
  refuseEarlyUpgrade,
} from '../plan/client-address-guard.js';

/** Rejects, before anything is saved, a change whose removal of the client addresses would be refused later. */
export async function checkClientAddresses(
  record: EnsembleRecord,
  observed: ObservedEnsemble,
  view: EnsembleView | undefined,
  { engine, observer }: ActionContext,
): Promise<void> {
  const before = observed.record;
  const removal = before && !isNeverStarted(observed) ? findRemoval(before, record) : undefined;
  if (!before || removal === undefined) return;
  const versionOf = async ({ image }: EnsembleRecord): Promise<string | null> =>
    imageVersion(await engine.findImage(image.id || image.used)) ?? image.release ?? versionOfTag(image.used);
  const [saved, desired] = await Promise.all([versionOf(before), versionOf(record)]);
  const current = [saved, ...(view?.members.map(({ health }) => health.status?.version) ?? [])];
  if (removal === 'on-request') {
    const upgrade = findClosingVersion(current) === undefined ? findClosingVersion([desired]) : undefined;
    if (upgrade !== undefined) observer.warn(describeLastChance(record, upgrade));
    return;
  }
  refuseClosedPorts(record, current);
  if (removal === 'later') refuseEarlyUpgrade(record, desired);
}
