import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/cluster.js';
import { membersFlag } from '../../cli/flags/member.js';
import { repeatedValues } from '../../cli/flags/repeated.js';
import { timeoutFlag, waitFlag } from '../../cli/flags/wait.js';
import { verboseFlag } from '../../cli/flags/verbose.js';
import { renderActions } from '../../cli/render/actions.js';
import { startMembers, type ActionResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

export default class ClusterStart extends ClusterCommand<ActionResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'timeout', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Start a stopped ensemble, or some of its members.';
  static override description = `Starts existing containers with their data, and resumes paused ones. Checks each member's configuration first.
Waits until the ensemble is ready, or with --member until those members are in sync. Members that take longer keep running (exit 7).
If the members have less data than the ensemble is known to have had, nothing is started (exit 12); "cluster up" repairs that, or accepts it with --accept-data-loss.
Safe to repeat. For containers that are gone or were never started, use "cluster up".`;
  static override examples = [
    { description: 'The whole ensemble', command: '<%= config.bin %> cluster start zk' },
    {
      description: 'Two members, with more time to get in sync',
      command: '<%= config.bin %> cluster start zk --member 1 --member 2 --timeout 2m',
    },
  ];
  static override args = clusterArgument;
  static override flags = { ...membersFlag, ...waitFlag, ...timeoutFlag({ default: '60s' }), ...verboseFlag };

  async run(): Promise<ActionResult> {
    const parsed = await this.parse(ClusterStart);
    const name = await this.clusterName(parsed);
    const context = await this.actionContext(parsed.flags);
    const { member, wait, timeout } = parsed.flags;
    const result = await startMembers({ name, members: repeatedValues(member), wait, timeoutMs: timeout }, context);
    this.print(renderActions(result, 'start', this.style.stdout));
    this.suggestNext(cmd`zkd cluster status ${name}`);
    return result;
  }
}
