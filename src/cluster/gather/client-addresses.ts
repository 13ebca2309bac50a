/** Finds the releases that would run when a change removes the client addresses from the server list. */
import type { ActionContext } from '../../action-context.js';
import type { ImageChoice } from '../../engine/images/index.js';
import { isUp, type Engine } from '../../engine/index.js';
import type { EnsembleView } from '../health/view.js';
import { closesUnlistedPort, hasClientAddresses } from '../model/client-addresses.js';
import { imageVersion, versionOfTag } from '../model/image-version.js';
import { readRecord, type EnsembleRecord } from '../model/record.js';
import { isNeverStarted, type ObservedEnsemble } from '../observe/observe.js';
import {
  describeLastChance,
  describeLastingPlainPorts,
  earlyUpgradeError,
  findRemoval,
  lastingPlainPortsError,
  refuseClosedPorts,
  stuckConversionError,
} from '../plan/client-address-guard.js';
import type { UpRequest } from '../plan/up-request.js';

/** Rejects, before anything is saved, a change whose removal of the client addresses would be refused later. */
export async function checkClientAddresses(
  { allowPlain }: UpRequest,
  { record, view }: { readonly record: EnsembleRecord; readonly view: EnsembleView | undefined },
  observed: ObservedEnsemble,
  { engine, observer }: ActionContext,
): Promise<void> {
  const before = observed.record;
  if (!before || isNeverStarted(observed)) {
    if (!allowPlain || !hasClientAddresses(record)) return;
    const release = await findRelease(engine, record.image, view);
    if (closesUnlistedPort(release)) observer.warn(describeLastingPlainPorts(release));
    return;
  }
  const removal = findRemoval(before, record);
  if (removal === undefined) return;
  // Members that are down get the new list in their files, so no open port closes.
  const isRunning = observed.members.values().some(({ container }) => isUp(container));
  if (removal === 'first' && !isRunning) return;
  const [saved, desired] = await Promise.all([
    findRelease(engine, before.image, view),
    findRelease(engine, record.image, view),
  ]);
  const current = [saved, ...(view?.members.map(({ health }) => health.status?.version) ?? [])];
  const closing = current.find(closesUnlistedPort);
  if (removal === 'on-request') {
    if (closing !== undefined || !closesUnlistedPort(desired)) return;
    if (!allowPlain) throw lastingPlainPortsError(record, desired);
    observer.warn(describeLastChance(record, desired));
    return;
  }
  if (closing !== undefined && before.security?.goal === 'only') throw stuckConversionError(record, closing);
  refuseClosedPorts(record, current);
  if (removal === 'later' && closesUnlistedPort(desired)) throw earlyUpgradeError(record, desired);
}

/** Returns the release in an image. A member's report comes first, and the tag last, because it may be any number. */
async function findRelease(engine: Engine, image: ImageChoice, view: EnsembleView | undefined): Promise<string | null> {
  for (const { observed, health } of view?.members ?? []) {
    const runsImage = observed && readRecord(observed.container.labels)?.image.id === image.id;
    if (runsImage && health.status?.version) return health.status.version;
  }
  const found = await engine.findImage(image.id || image.used);
  const declared = imageVersion(found && { ...found, references: [] });
  const guessed = imageVersion(found) ?? image.release ?? versionOfTag(image.used);
  return declared ?? (guessed?.startsWith('3.') ? guessed : null);
}
