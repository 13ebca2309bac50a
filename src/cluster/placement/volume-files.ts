/** Writes the same files into one volume of every member of an ensemble on one engine. */
import type { Engine, FileEntry } from '../../engine/index.js';
import { LABEL, type VolumeKind } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { volumesOf } from '../observe/files/stored-record.js';
import { withVolumeAccess, type MemberFolders } from '../observe/files/volume-access.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { removeAbandonedContainers } from '../observe/temporary-containers.js';

/**
 * Writes the files into all volumes of one kind, and returns whether that succeeded for each. Former members are
 * included, because their old record would be used if no other volumes were left. Failures do not reject, because a
 * member with a full or broken disk must not prevent the change that repairs it.
 */
export async function writeToVolumes(
  engine: Engine,
  record: EnsembleRecord,
  kind: VolumeKind,
  files: readonly FileEntry[],
): Promise<boolean> {
  const labels = { [LABEL.ensemble]: record.ensemble };
  const [containers, volumes] = await Promise.all([
    engine.listContainers({ ...labels, [LABEL.member]: true }),
    engine.listVolumes({ labels }),
    removeAbandonedContainers(engine, { cluster: record.cluster }),
  ]);
  const write = (members: readonly MemberFolders[]): Promise<boolean> => writeToMembers(engine, files, members);
  const used = new Set(containers.flatMap((container) => Object.values(container.volumes)));
  const unused = record.settings.ephemeral
    ? []
    : volumesOf(record, volumes, [kind]).filter(({ name }) => !used.has(name));
  const writeToUnused = async (): Promise<boolean | undefined> => {
    if (unused.length === 0) return true;
    return withVolumeAccess(engine, record, unused, write).catch(
      ignoreError('A later command writes the missing files', { fallback: false }),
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
  files: readonly FileEntry[],
  members: readonly MemberFolders[],
): Promise<boolean> {
  const results = await Promise.all(
    members.map(({ container, root }) =>
      engine
        .writeFiles(
          container,
          files.map((file) => ({ ...file, path: `${root}${file.path}` })),
        )
        .then(() => true, ignoreError('A later command writes the missing files', { fallback: false })),
    ),
  );
  return results.every(Boolean);
}
