import { boolean } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { explicitClusterArgument } from '../../cli/flags/target/cluster.js';
import { ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { membersArgument, membersFlag } from '../../cli/flags/cluster/member.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import { timeoutFlag } from '../../cli/flags/common/wait.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { renderActions } from '../../cli/render/cluster/actions.js';
import { renderOutages } from '../../cli/render/cluster/cluster.js';
import { restartMembers, type RestartResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

export default class ClusterRestart extends ClusterCommand<RestartResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'timeout', 'refused'];
  static override changes = true;
  static override summary = 'Restart the members of an ensemble one at a time.';
  static override description = `Restarts the followers first and the leader last, and waits until each member is in sync again. If a member does not come back, the command stops there, so that the ensemble keeps its quorum.
An ensemble with only one or two voting members is unavailable meanwhile.`;
  static override examples = [
    { description: 'Restart all members', command: '<%= config.bin %> cluster restart zk' },
    {
      description: 'Restart one member, and wait up to two minutes for it',
      command: '<%= config.bin %> cluster restart zk 2 --timeout 2m',
    },
  ];
  static override args = { ...explicitClusterArgument, ...membersArgument };
  static override flags = {
    ...membersFlag,
    force: boolean({
      summary: 'Restart even if this loses the quorum or writes, and do not wait for the others first.',
    }),
    ...timeoutFlag({ default: '60s' }),
    ...advanced({ ...ignoredYesFlag, ...verboseFlag }),
  };

  async run(): Promise<RestartResult> {
    const parsed = await this.parse(ClusterRestart);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const context = await this.actionContext();
    const { member, force, timeout } = parsed.flags;
    const result = await restartMembers({ name, members: repeatedValues(member), force, timeoutMs: timeout }, context);
    this.output.print([renderActions(result, 'restart', this.output.style.stdout), ...renderOutages(result.outages)]);
    this.output.suggestNext(cmd`zkd cluster status ${name}`);
    return result;
  }
}
