import { custom } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { explicitClusterArgument } from '../../cli/flags/target/cluster.js';
import { renderPurge } from '../../cli/render/disk.js';
import { MIN_KEPT_SNAPSHOTS, planPurge, type PurgeResult } from '../../operations/disk/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { parseWholeNumber } from '../../runtime/text/quantities.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

export default class ClusterPurge extends ClusterCommand<PurgeResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Remove old snapshots and transaction logs.';
  static override description = `Each member keeps its newest intact snapshots and the logs that they need, so no znode is lost. Only the history for "znode history" and "znode restore" gets shorter. The command shows by how much, and asks for confirmation.
Works on running and stopped members. A member whose old files may be needed for a repair is skipped.`;
  static override examples = [
    { description: 'Show what would be removed', command: '<%= config.bin %> cluster purge zk --dry-run' },
    { description: 'Free as much space as possible', command: '<%= config.bin %> cluster purge zk --keep 2 --yes' },
  ];
  static override args = explicitClusterArgument;
  static override flags = {
    keep: custom<number>({
      helpValue: 'N',
      summary: 'Number of snapshots that each member keeps, at least 2. Default: autopurge.snapRetainCount, or 3.',
      parse: async (input) => parseWholeNumber(input, '--keep', MIN_KEPT_SNAPSHOTS, 1_000_000),
    })(),
    ...dryRunFlag,
    ...yesFlag,
    ...advanced(verboseFlag),
  };

  async run(): Promise<PurgeResult> {
    const parsed = await this.parse(ClusterPurge);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const context = await this.actionContext(parsed.flags);
    const result = await this.execute(await planPurge({ name, keep: parsed.flags.keep }, context));
    this.output.print(renderPurge(result));
    for (const { id, error } of result.members.filter((member) => member.error !== null)) {
      this.setExitCode('partial');
      this.output.printError(`Cannot purge member ${id}: ${error}`);
    }
    const canKeepFewer = result.members.some(({ keptSnapshots }) => keptSnapshots.length > MIN_KEPT_SNAPSHOTS);
    if (!result.changed && canKeepFewer) {
      const command = cmd`zkd cluster purge ${name} --keep ${MIN_KEPT_SNAPSHOTS}`;
      this.output.suggestNext(advice`to keep fewer than ${result.keep} snapshots: ${command}`);
    }
    return result;
  }
}
