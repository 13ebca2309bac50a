import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/target/cluster.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { membersArgument, membersFlag } from '../../cli/flags/cluster/member.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import { timeoutFlag, waitFlag } from '../../cli/flags/common/wait.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { renderActions } from '../../cli/render/actions.js';
import { startMembers, type ActionResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

export default class ClusterStart extends ClusterCommand<ActionResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'timeout', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Start a stopped ensemble, or some of its members.';
  static override description =
    'Starts stopped containers, resumes paused ones, and waits until the members are in sync. It creates no containers: after "cluster down" or "cluster rm", use "cluster up".';
  static override examples = [
    { description: 'Start all members', command: '<%= config.bin %> cluster start zk' },
    {
      description: 'Start two members, and wait up to two minutes for them',
      command: '<%= config.bin %> cluster start zk --member 1 --member 2 --timeout 2m',
    },
  ];
  static override args = { ...clusterArgument, ...membersArgument };
  static override flags = { ...membersFlag, ...waitFlag, ...timeoutFlag({ default: '60s' }), ...advanced(verboseFlag) };

  async run(): Promise<ActionResult> {
    const parsed = await this.parse(ClusterStart);
    const name = await this.clusterName(parsed);
    const context = await this.actionContext();
    const { member, wait, timeout } = parsed.flags;
    const result = await startMembers({ name, members: repeatedValues(member), wait, timeoutMs: timeout }, context);
    this.output.print(renderActions(result, 'start', this.output.style.stdout));
    this.output.suggestNext(cmd`zkd cluster status ${name}`);
    return result;
  }
}
