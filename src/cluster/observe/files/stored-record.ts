/**
 * Finds the newest record of an ensemble in the members' data volumes. This is necessary if `docker volume prune` has
 * removed the volume that stores changed settings.
 */
import type { ContainerSummary, Engine, VolumeSummary } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { parseKeys } from '../../model/keys.js';
import { memberIds } from '../../model/members.js';
import { TLS_FILE, LABEL } from '../../model/names.js';
import { parseRecordFile, RECORD_FILE, revisionOf } from '../../model/record-file.js';
import { checkSchema, latestRecord, SETTINGS_VOLUME, type EnsembleRecord } from '../../model/record.js';
import { FIRST_GENERATION, withKeyGeneration } from '../../model/rotation.js';
import { requireAccessContainer, rootOfMember, withVolumeAccess, type MemberFolders } from './volume-access.js';
import { topologyOf } from '../../topology/topology-of.js';

/** An ensemble as the engine's lists and labels show it. */
export interface LabelledEnsemble {
  /** The newest record in any labels. */
  readonly record: EnsembleRecord;
  /** The members' containers. */
  readonly containers: readonly ContainerSummary[];
  /** The volumes on the engine, which may include those of other ensembles. */
  readonly volumes: readonly VolumeSummary[];
}

export interface NewestRecord {
  readonly record: EnsembleRecord;
  /**
   * Why the record may be wrong.
   * - `keys`: the record describes a plain ensemble, but a member has keys.
   * - `no-image`: the volumes cannot be read, because the engine has no image to create a container from.
   */
  readonly recordProblem?: 'keys' | 'no-image';
  /** The newest generation of the members' keys, if `recordProblem` is `keys`. */
  readonly keyGeneration?: number;
}

/**
 * Returns the newest record. Reads the members' record files only if the labels may be outdated. If the ensemble has no
 * containers, reading the files requires a temporary container, which is created only if `readsVolumes` is set. Rejects
 * with `refused` if a newer zkd wrote one of the files.
 */
export async function findNewestRecord(
  engine: Engine,
  ensemble: LabelledEnsemble,
  { readsVolumes = false } = {},
): Promise<NewestRecord> {
  const { record, containers } = ensemble;
  if (!mayBeOutdated(ensemble)) return { record };
  if (containers.length === 0) return readsVolumes ? readFromVolumes(engine, ensemble) : { record };
  const members = containers.map(({ id }): MemberFolders => ({ container: id, root: '' }));
  return { record: await readFromMembers(engine, record, members) };
}

function mayBeOutdated({ record, containers, volumes }: LabelledEnsemble): boolean {
  if (!topologyOf(record.settings).canLoseRecord) return false;
  const settingsVolumes = volumesOf(record, volumes, [SETTINGS_VOLUME]);
  if (settingsVolumes.some((volume) => revisionOf(volume) >= record.revision)) return false;
  if (record.security || record.revision > 1) return true;
  // The first change to a plain ensemble takes effect only when it replaces, adds or removes a container. So the labels
  // can be outdated only if the container of a member is missing.
  const presentIds = new Set(containers.map(({ labels }) => Number(labels[LABEL.member])));
  return memberIds(record).some((id) => !presentIds.has(id));
}

/** Returns the ensemble's volumes of these kinds. */
export const volumesOf = (
  { ensemble }: EnsembleRecord,
  volumes: readonly VolumeSummary[],
  kinds: readonly string[],
): VolumeSummary[] =>
  volumes.filter(({ labels }) => labels[LABEL.ensemble] === ensemble && kinds.includes(labels[LABEL.volume] ?? ''));

async function readFromVolumes(engine: Engine, { record, volumes }: LabelledEnsemble): Promise<NewestRecord> {
  const mounted = volumesOf(record, volumes, ['conf', 'data']);
  if (mounted.length === 0) return { record };
  const result = await withVolumeAccess(engine, record, mounted, async (members): Promise<NewestRecord> => {
    const stored = await readFromMembers(engine, record, members);
    const newest = stored === record ? await withoutRemovedUsers(engine, record, members) : stored;
    const keyGeneration = await readKeyGeneration(engine, members);
    await requireAccessContainer(engine, record.cluster, members[0]?.container ?? '');
    if (keyGeneration === undefined) return { record: newest };
    if (!newest.security) return { record: newest, recordProblem: 'keys', keyGeneration };
    return { record: withKeyGeneration(newest, keyGeneration) };
  });
  return result ?? { record, recordProblem: 'no-image' };
}

/**
 * Removes the users that the members no longer trust. Volume labels may still list them, because earlier releases wrote
 * no record file.
 */
async function withoutRemovedUsers(
  engine: Engine,
  record: EnsembleRecord,
  members: readonly MemberFolders[],
): Promise<EnsembleRecord> {
  const { security } = record;
  if (!security || security.users.length === 0) return record;
  const current = members.filter(({ root }) => memberIds(record).some((id) => root === rootOfMember(id)));
  const files = await Promise.all(
    current.map(({ container, root }) => engine.readFile(container, `${root}${TLS_FILE.users}`)),
  );
  const users = security.users.filter(({ issuer }) => files.every((file) => file?.includes(issuer) ?? true));
  if (users.length === security.users.length) return record;
  return { ...record, security: { ...security, users }, revision: record.revision + 1 };
}

/** Returns the newest generation of the members' keys; undefined if no member has any. */
async function readKeyGeneration(engine: Engine, members: readonly MemberFolders[]): Promise<number | undefined> {
  const files = await Promise.all(
    members.map(({ container, root }) => engine.readFile(container, `${root}${TLS_FILE.keys}`)),
  );
  const generations = files.flatMap((file) =>
    file ? [parseKeys(file.toString())?.generation ?? FIRST_GENERATION] : [],
  );
  return generations.length > 0 ? Math.max(...generations) : undefined;
}

async function readFromMembers(
  engine: Engine,
  labelled: EnsembleRecord,
  members: readonly MemberFolders[],
): Promise<EnsembleRecord> {
  const texts = await Promise.all(members.map((member) => readRecordFile(engine, member)));
  const copies = texts.map((text) => parseRecordFile(text ?? '', labelled)).filter((labels) => labels !== undefined);
  for (const labels of copies) checkSchema(labels);
  const stored = latestRecord(copies);
  return stored && stored.revision > labelled.revision ? stored : labelled;
}

async function readRecordFile(engine: Engine, { container, root }: MemberFolders): Promise<string | undefined> {
  const path = `${root}${RECORD_FILE}`;
  try {
    // Earlier releases wrote no such file until the first change. Checking whether the file exists is much faster than
    // trying to read it.
    if (!(await engine.findFile(container, path))) return undefined;
    return (await engine.readFile(container, path))?.toString('utf8');
  } catch (error) {
    if (hasReason(error, 'no-such-container') || (await isBeingRemoved(engine, container))) return undefined;
    throw error;
  }
}

/** Returns whether a container is gone or being removed, so that the engine gives no access to its files. */
async function isBeingRemoved(engine: Engine, id: string): Promise<boolean> {
  const container = await engine.findContainer(id);
  return container === undefined || container.state === 'removing' || container.state === 'dead';
}
