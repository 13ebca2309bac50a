import { RecoveryCommand } from '../../cli/base/recovery-command.js';
import { runbookFlags } from '../../cli/flags/cluster/runbook.js';
import { explicitClusterOrServersArgument } from '../../cli/flags/target/cluster.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { fromMemberFlag } from '../../cli/flags/cluster/member.js';
import { timeoutFlag } from '../../cli/flags/common/wait.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { renderRescue } from '../../cli/render/cluster/cluster.js';
import { rescueEnsemble, type RescueResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { RunbookResult } from '../../operations/runbook/index.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { formatBranchName } from '../../zookeeper/files/index.js';

export default class ClusterRescue extends RecoveryCommand<RescueResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'timeout',
    'partial',
    'negative',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Recover an ensemble after most voting members have lost their data.';
  static override description = `After you confirm, the member with the best data continues, and new members replace the others. Writes that it does not have are lost, but the files of the others are set aside. All sessions end, so clients have to acquire their locks again.
The command refuses while enough members for a quorum have their data. In that case, "cluster up" repairs the ensemble without any loss.`;
  static override examples = [
    {
      description: 'Show which data is left, without changing anything',
      command: '<%= config.bin %> cluster rescue zk --dry-run',
    },
    { description: 'Continue with the best data', command: '<%= config.bin %> cluster rescue zk --yes' },
    {
      description: 'Write a script that rescues a ZooKeeper on Kubernetes',
      command: '<%= config.bin %> cluster rescue --kube prod/zk --runbook recover.sh',
    },
  ];
  static override args = explicitClusterOrServersArgument;
  static override flags = {
    ...fromMemberFlag(),
    ...runbookFlags,
    ...dryRunFlag,
    ...yesFlag,
    ...timeoutFlag({ default: '60s' }),
    ...advanced(verboseFlag),
  };

  async run(): Promise<RescueResult | RunbookResult> {
    const parsed = await this.parse(ClusterRescue);
    const { yes, timeout, 'dry-run': dryRun } = parsed.flags;
    const { fromMember, fromBranch } = parsed.flags['from-member'] ?? {};
    const choice = fromMember === undefined ? [] : ['--from-member', formatBranchName(fromMember, fromBranch)];
    await this.selectServers(choice);
    if (this.hasExternalFlags || this.targets.selection.remote)
      return this.writeRunbook({ kind: 'rescue', fromMember, fromBranch }, parsed.flags.runbook);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const result = await rescueEnsemble(
      { name, timeoutMs: timeout, yes, dryRun, fromMember, fromBranch },
      await this.upContext(),
    );
    this.output.printReport(renderRescue(name, result, this.output.layout));
    this.output.suggestNext(dryRun ? cmd`zkd cluster rescue ${name} ${choice}` : cmd`zkd cluster status ${name}`);
    return result;
  }
}
