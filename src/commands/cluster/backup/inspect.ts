import { stat } from 'node:fs/promises';
import { string as stringArg } from '@oclif/core/args';
import { readBackup, type BackupManifest } from '../../../backup/index.js';
import { ZkdCommand } from '../../../cli/base/base-command.js';
import { renderBackup } from '../../../cli/render/backup.js';
import { cmd } from '../../../runtime/text/suggestion.js';

interface InspectResult {
  readonly file: string;
  readonly sizeBytes: number;
  readonly backup: BackupManifest;
}

export default class ClusterBackupInspect extends ZkdCommand<InspectResult> {
  static override summary = 'Check a backup file, and show what is in it.';
  static override description = `Reads the whole file and compares every part with its checksum. No container engine is needed. A damaged or incomplete file is an error (exit 2).`;
  static override examples = [
    { description: 'What is in it', command: '<%= config.bin %> cluster backup inspect zk.tar.gz' },
    { description: 'For scripts', command: '<%= config.bin %> cluster backup inspect zk.tar.gz --json' },
  ];
  static override args = { file: stringArg({ description: 'The backup.', required: true, ignoreStdin: true }) };

  async run(): Promise<InspectResult> {
    const { args } = await this.parse(ClusterBackupInspect);
    const backup = await readBackup(args.file);
    this.printReport(renderBackup(backup));
    this.suggestNext(cmd`zkd cluster restore ${args.file}`);
    return { file: args.file, sizeBytes: (await stat(args.file)).size, backup };
  }
}
