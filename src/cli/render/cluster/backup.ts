/** Formats backups for people. */
import {
  describeBackupLoss,
  describeSkippedCheck,
  describeUnconfirmed,
  type BackupManifest,
} from '../../../operations/data/index.js';
import { formatBytes, formatSize } from '../../../runtime/text/quantities.js';
import { formatCount } from '../../../runtime/text/plural.js';

/** Formats the contents of a backup, one field on each line. */
export function renderBackup(backup: BackupManifest): string[] {
  const { cluster, createdAt, zookeeper, settings, zxid, lastChangeAt, znodes, digest, files, unacceptedLoss } = backup;
  const { external, unconfirmed, omittedSettings } = backup;
  const members = `${formatCount(settings.size, 'voting member')}, ${formatCount(settings.observers, 'observer')}`;
  const withoutServer = external?.skippedCheck ? describeSkippedCheck(external.skippedCheck) : 'not verified';
  const verified =
    znodes === null ? withoutServer : `${znodes} znodes, loaded by a server (digest ${digest ?? 'none'})`;
  return [
    external ? `source:       ${external.name}, server ${external.server}` : `ensemble:     ${cluster}, ${members}`,
    `made:         ${createdAt}`,
    `last change:  ${lastChangeAt ?? 'unknown'}, zxid ${zxid}`,
    `ZooKeeper:    ${zookeeper ?? 'unknown version'}`,
    ...(external ? [`settings:     ${formatDataSettings(settings)}`] : []),
    ...(omittedSettings ? [`left out:     the secret settings ${omittedSettings.join(', ')}`] : []),
    `content:      ${verified}`,
    ...(unacceptedLoss ? [`data loss:    the ensemble ${describeBackupLoss(unacceptedLoss)}`] : []),
    ...(unconfirmed ? [`unconfirmed:  ${describeUnconfirmed(unconfirmed)}`] : []),
    ...files.map(
      ({ path, sizeBytes }, index) =>
        `${index === 0 ? 'files:' : ''.padEnd(6)}        ${path} (${formatSize(sizeBytes)})`,
    ),
  ];
}

function formatDataSettings({ set, javaOptions, heapBytes }: BackupManifest['settings']): string {
  const pairs = Object.entries(set).map(([key, value]) => `${key}=${value}`);
  return [`heap ${formatBytes(heapBytes)}`, ...pairs, ...(javaOptions ? [javaOptions] : [])].join(', ');
}
