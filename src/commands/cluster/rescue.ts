import { rescue } from '../../backup/index.js';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/cluster.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/confirm.js';
import { timeoutFlag } from '../../cli/flags/wait.js';
import { verboseFlag } from '../../cli/flags/verbose.js';
import { renderRescue } from '../../cli/render/cluster.js';
import type { RescueResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

export default class ClusterRescue extends ClusterCommand<RescueResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'timeout', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Continue an ensemble after most of its voting members have lost their data.';
  static override description = `Shows which members, including observers, still have data and how recent it is. After your consent, the one with the most recent data continues, and new members take the place of the others. Changes that only lost members had are lost.
All sessions end, and their ephemeral znodes go: clients open new sessions, and take their locks again, with higher fencing tokens than before.
Refused while a quorum can still return (exit 12): then "cluster up" repairs the ensemble without any loss. Data volumes of the other members are kept.`;
  static override examples = [
    { description: 'Show what is left, and change nothing', command: '<%= config.bin %> cluster rescue zk --dry-run' },
    { description: 'Continue with the most recent data', command: '<%= config.bin %> cluster rescue zk --yes' },
  ];
  static override args = clusterArgument;
  static override flags = {
    ...yesFlag,
    ...dryRunFlag,
    ...timeoutFlag({ default: '60s' }),
    ...verboseFlag,
  };

  async run(): Promise<RescueResult> {
    const parsed = await this.parse(ClusterRescue);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const { yes, timeout, 'dry-run': dryRun } = parsed.flags;
    const result = await rescue({ name, timeoutMs: timeout, yes, dryRun }, await this.upContext(parsed.flags));
    this.printReport(renderRescue(name, result, this.layout));
    this.suggestNext(dryRun ? cmd`zkd cluster rescue ${name}` : cmd`zkd cluster status ${name}`);
    return result;
  }
}
