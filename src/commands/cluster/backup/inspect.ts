import { stat } from 'node:fs/promises';
import { string as stringArg } from '@oclif/core/args';
import { readBackup, shownManifest, type BackupManifest } from '../../../operations/data/index.js';
import { ZkdCommand } from '../../../cli/base/base-command.js';
import { renderBackup } from '../../../cli/render/cluster/backup.js';
import { cmd } from '../../../runtime/text/suggestion.js';

interface InspectResult {
  readonly file: string;
  readonly sizeBytes: number;
  readonly backup: BackupManifest;
}

export default class ClusterBackupInspect extends ZkdCommand<InspectResult> {
  static override summary = 'Check a backup file, and show what it contains.';
  static override description = `Verifies the checksum of every file in the backup, and exits with 2 if the backup is damaged or incomplete. It does not need a container engine.`;
  static override examples = [
    { description: 'Check a backup', command: '<%= config.bin %> cluster backup inspect zk.tar.gz' },
    { description: 'Print its manifest as JSON', command: '<%= config.bin %> cluster backup inspect zk.tar.gz --json' },
  ];
  static override args = {
    file: stringArg({ description: 'Backup file to check.', required: true, ignoreStdin: true }),
  };

  async run(): Promise<InspectResult> {
    const { args } = await this.parse(ClusterBackupInspect);
    const backup = shownManifest(await readBackup(args.file));
    this.output.printReport(renderBackup(backup));
    this.output.suggestNext(cmd`zkd cluster restore ${args.file}`);
    return { file: args.file, sizeBytes: (await stat(args.file)).size, backup };
  }
}
