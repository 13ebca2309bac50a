/** Writes a changed record into the data volumes of an ensemble on one engine. */
import type { Engine } from '../../engine/index.js';
import { recordFile } from '../member/files.js';
import { LABEL } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { volumesOf } from '../observe/files/stored-record.js';
import { withVolumeAccess, type MemberFolders } from '../observe/files/volume-access.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { removeAbandonedContainers } from '../observe/temporary-containers.js';

/**
 * Writes the record into all data volumes, and returns whether that succeeded for each. Former members are included,
 * because their old record would be used if no other volumes were left. Failures do not reject, because a member with a
 * full or broken disk must not prevent the change that repairs it.
 */
export async function writeRecordFiles(engine: Engine, record: EnsembleRecord): Promise<boolean> {
  const labels = { [LABEL.ensemble]: record.ensemble };
  const [containers, volumes] = await Promise.all([
    engine.listContainers({ ...labels, [LABEL.member]: true }),
    engine.listVolumes({ labels }),
    removeAbandonedContainers(engine, { cluster: record.cluster }),
  ]);
  const write = (members: readonly MemberFolders[]): Promise<boolean> => writeToMembers(engine, record, members);
  const used = new Set(containers.flatMap((container) => Object.values(container.volumes)));
  const unused = record.settings.ephemeral
    ? []
    : volumesOf(record, volumes, ['data']).filter(({ name }) => !used.has(name));
  const writeToUnused = async (): Promise<boolean | undefined> => {
    if (unused.length === 0) return true;
    return withVolumeAccess(engine, record, unused, write).catch(
      ignoreError('The record stays marked as pending, so a later command copies it', { fallback: false }),
    );
  };
  const results = await Promise.all([
    write(containers.map(({ id }) => ({ container: id, root: '' }))),
    writeToUnused(),
  ]);
  return results.every(Boolean);
}

async function writeToMembers(
  engine: Engine,
  record: EnsembleRecord,
  members: readonly MemberFolders[],
): Promise<boolean> {
  const file = recordFile(record);
  const results = await Promise.all(
    members.map(({ container, root }) =>
      engine
        .writeFiles(container, [{ ...file, path: `${root}${file.path}` }])
        .then(
          () => true,
          ignoreError('The record stays marked as pending, so a later command copies it', { fallback: false }),
        ),
    ),
  );
  return results.every(Boolean);
}
