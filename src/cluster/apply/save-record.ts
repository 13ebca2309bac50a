/**
 * Saves a changed record of an ensemble. Labels cannot be changed, so the record goes into the labels of a new volume.
 * A prune would remove that volume, so the record is also copied into the members' data volumes.
 */
import type { Engine, VolumeSummary } from '../../engine/index.js';
import { LABEL, settingsVolumeName } from '../model/names.js';
import { PENDING_REVISION, revisionOf } from '../model/record-file.js';
import {
  latestRecord,
  readRecord,
  SETTINGS_VOLUME,
  settingsVolumeLabels,
  type EnsembleRecord,
} from '../model/record.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { volumesOf } from '../observe/files/stored-record.js';
import { placementOf } from '../placement/placement-of.js';
import { concurrentChangeError } from './name-reservation.js';

const listRecordVolumes = (engine: Engine, { cluster }: EnsembleRecord): Promise<VolumeSummary[]> =>
  engine.listVolumes({ labels: { [LABEL.cluster]: cluster, [LABEL.volume]: SETTINGS_VOLUME } });

const hasLaterRevision = ({ labels }: VolumeSummary, { ensemble, revision }: EnsembleRecord): boolean =>
  labels[LABEL.ensemble] === ensemble && Number(labels[LABEL.revision]) > revision;

/** Returns whether another zkd process has saved a later revision, so that a plan based on `record` is out of date. */
export const isOutdated = async (engine: Engine, record: EnsembleRecord): Promise<boolean> =>
  (await listRecordVolumes(engine, record)).some((volume) => hasLaterRevision(volume, record));

export async function refuseOutdated(engine: Engine, record: EnsembleRecord): Promise<void> {
  if (await isOutdated(engine, record)) throw concurrentChangeError(record.cluster);
}

/**
 * Saves the record. Creating a volume also succeeds if it exists, so the labels are read back. If they differ, another
 * zkd process has saved a different change under this revision first. The members get the record only after that check.
 * A marker volume exists from before the first step until after the last, so that {@link ensureRecordSaved} can finish
 * the work after a kill.
 */
export async function saveRecord(engine: Engine, record: EnsembleRecord): Promise<void> {
  const name = settingsVolumeName(record.cluster, record.revision);
  const mark = settingsVolumeName(record.cluster, PENDING_REVISION);
  const labels = settingsVolumeLabels(record);
  const placement = placementOf(engine, record.settings);
  // The volumes may be left over from a removed ephemeral ensemble of the same name.
  for (const leftover of await listRecordVolumes(engine, record)) {
    const belongsToRemovedEnsemble =
      leftover.labels[LABEL.ensemble] !== record.ensemble && readRecord(leftover.labels)?.settings.ephemeral;
    if (belongsToRemovedEnsemble && [name, mark].includes(leftover.name)) await engine.removeVolume(leftover.name);
  }
  // A saved record must not refer to values that only this process has.
  await placement.storePrivateValues(record);
  await placement.markRecordPending(record);
  await placement.createLabelVolume(name, labels);
  const saved = await listRecordVolumes(engine, record);
  if (saved.some((volume) => hasLaterRevision(volume, record))) throw concurrentChangeError(record.cluster);
  const created = saved.find((volume) => volume.name === name);
  // An earlier release may have saved the same record with a lower schema.
  const compared = Object.keys(labels).filter((key) => key !== LABEL.schema);
  if (compared.some((key) => created?.labels[key] !== labels[key])) throw concurrentChangeError(record.cluster);
  await finishSaving(engine, record);
}

/**
 * Copies the record to the members, and removes earlier records. The marker of an unfinished save stays if a member did
 * not get its copy.
 */
async function finishSaving(engine: Engine, record: EnsembleRecord): Promise<void> {
  const isCopied = await placementOf(engine, record.settings).copyRecordToMembers(record);
  const saved = volumesOf(record, await listRecordVolumes(engine, record), [SETTINGS_VOLUME]);
  const latest = latestRecord(saved.map(({ labels }) => labels));
  // This run may have overwritten the copies of a faster zkd process.
  if (latest && latest.revision > record.revision) return finishSaving(engine, latest);
  const earlier = saved.filter((volume) => revisionOf(volume) < record.revision);
  const obsolete = earlier.filter((volume) => isCopied || revisionOf(volume) !== PENDING_REVISION);
  await Promise.all(obsolete.map((volume) => engine.removeVolume(volume.name)));
}

/**
 * Saves a changed record again if a prune has removed its volume, and finishes a save that was interrupted. Calls the
 * engine only in these cases.
 */
export async function ensureRecordSaved(engine: Engine, { record, settingsVolumes }: ObservedEnsemble): Promise<void> {
  if (!record) return;
  const revisions = settingsVolumes.map(revisionOf);
  if (record.revision > 1 && !revisions.includes(record.revision)) await saveRecord(engine, record);
  else if (revisions.includes(PENDING_REVISION)) await finishSaving(engine, record);
}
