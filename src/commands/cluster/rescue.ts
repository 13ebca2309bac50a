import { rescue } from '../../backup/index.js';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { explicitClusterArgument } from '../../cli/flags/cluster.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/confirm.js';
import { advanced } from '../../cli/flags/help-group.js';
import { timeoutFlag } from '../../cli/flags/wait.js';
import { verboseFlag } from '../../cli/flags/verbose.js';
import { renderRescue } from '../../cli/render/cluster.js';
import type { RescueResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

export default class ClusterRescue extends ClusterCommand<RescueResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'timeout', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Recover an ensemble after most voting members have lost their data.';
  static override description = `After you confirm, the member with the most recent data continues, and new members replace the others. Writes that only the lost members had are gone. All sessions end, so clients have to acquire their locks again.
The command refuses while enough members for a quorum have their data. In that case, "cluster up" repairs the ensemble without any loss.`;
  static override examples = [
    {
      description: 'Show which data is left, without changing anything',
      command: '<%= config.bin %> cluster rescue zk --dry-run',
    },
    { description: 'Continue with the most recent data', command: '<%= config.bin %> cluster rescue zk --yes' },
  ];
  static override args = explicitClusterArgument;
  static override flags = {
    ...dryRunFlag,
    ...yesFlag,
    ...timeoutFlag({ default: '60s' }),
    ...advanced(verboseFlag),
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
