import { boolean } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/cluster.js';
import { ignoredYesFlag } from '../../cli/flags/confirm.js';
import { membersFlag } from '../../cli/flags/member.js';
import { repeatedValues } from '../../cli/flags/repeated.js';
import { timeoutFlag } from '../../cli/flags/wait.js';
import { verboseFlag } from '../../cli/flags/verbose.js';
import { renderActions } from '../../cli/render/actions.js';
import { renderOutages } from '../../cli/render/cluster.js';
import { restartMembers, type RestartResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

export default class ClusterRestart extends ClusterCommand<RestartResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'timeout', 'refused'];
  static override changes = true;
  static override summary = 'Restart an ensemble one member at a time, the leader last.';
  static override description = `Stops a member only while all others are in sync, and waits until it is in sync again. If a member does not come back, the command ends there (exit 7), and the quorum is kept. Members that are not running are started. While members have different data, it refuses (exit 12) if one could copy the wrong data.
If members chosen with --member are needed for a healthy quorum, the command refuses to restart them (exit 12); --force does it anyway. The whole ensemble is restarted without this check, which causes an outage if it has only one or two voting members.`;
  static override examples = [
    { description: 'The whole ensemble, without an outage', command: '<%= config.bin %> cluster restart zk' },
    { description: 'One member', command: '<%= config.bin %> cluster restart zk --member 2 --timeout 2m' },
  ];
  static override args = clusterArgument;
  static override flags = {
    ...membersFlag,
    force: boolean({ summary: 'Restart members even if the quorum is lost, without waiting for the others first.' }),
    ...timeoutFlag({ default: '60s' }),
    ...ignoredYesFlag,
    ...verboseFlag,
  };

  async run(): Promise<RestartResult> {
    const parsed = await this.parse(ClusterRestart);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const context = await this.actionContext(parsed.flags);
    const { member, force, timeout } = parsed.flags;
    const result = await restartMembers({ name, members: repeatedValues(member), force, timeoutMs: timeout }, context);
    this.print([renderActions(result, 'restart', this.style.stdout), ...renderOutages(result.outages)]);
    this.suggestNext(cmd`zkd cluster status ${name}`);
    return result;
  }
}
