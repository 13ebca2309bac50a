/** Formats backups for people. */
import { describeBackupLoss, type BackupManifest } from '../../backup/index.js';
import { formatSize } from '../../runtime/text/quantities.js';
import { formatCount } from '../../runtime/text/plural.js';

/** Formats the contents of a backup, one field on each line. */
export function renderBackup(backup: BackupManifest): string[] {
  const { cluster, createdAt, zookeeper, settings, zxid, lastChangeAt, znodes, digest, files, unacceptedLoss } = backup;
  const verified =
    znodes === null ? 'not verified' : `${znodes} znodes, loaded by a server (digest ${digest ?? 'none'})`;
  return [
    `ensemble:     ${cluster}, ${formatCount(settings.size, 'voting member')}, ${formatCount(settings.observers, 'observer')}`,
    `made:         ${createdAt}`,
    `last change:  ${lastChangeAt ?? 'unknown'}, zxid ${zxid}`,
    `ZooKeeper:    ${zookeeper ?? 'unknown version'}`,
    `content:      ${verified}`,
    ...(unacceptedLoss ? [`data loss:    the ensemble ${describeBackupLoss(unacceptedLoss)}`] : []),
    ...files.map(
      ({ path, sizeBytes }, index) =>
        `${index === 0 ? 'files:' : ''.padEnd(6)}        ${path} (${formatSize(sizeBytes)})`,
    ),
  ];
}
