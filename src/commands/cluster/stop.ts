import { boolean } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/cluster.js';
import { ignoredYesFlag } from '../../cli/flags/confirm.js';
import { membersFlag } from '../../cli/flags/member.js';
import { repeatedValues } from '../../cli/flags/repeated.js';
import { verboseFlag } from '../../cli/flags/verbose.js';
import { renderActions } from '../../cli/render/actions.js';
import { stopMembers, type ActionResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

export default class ClusterStop extends ClusterCommand<ActionResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Stop an ensemble or some of its members, and keep their data.';
  static override description = `Stops all members at the same time. Their containers, data and identity stay, and "cluster start" starts them again. Stopped members stay stopped when the engine restarts.
If members chosen with --member are needed for a healthy quorum, the command refuses to stop them (exit 12); --force does it anyway. The whole ensemble is stopped without this check. It also refuses if files were deleted under the servers, so that data is only in their memory.
Safe to repeat: if the members are already stopped, the command succeeds.`;
  static override examples = [
    { description: 'The whole ensemble', command: '<%= config.bin %> cluster stop zk' },
    {
      description: 'One member, even if the quorum is lost',
      command: '<%= config.bin %> cluster stop zk --member 2 --force',
    },
  ];
  static override args = clusterArgument;
  static override flags = {
    ...membersFlag,
    force: boolean({ summary: 'Stop members even if the quorum, or data that is only in their memory, is lost.' }),
    ...ignoredYesFlag,
    ...verboseFlag,
  };

  async run(): Promise<ActionResult> {
    const parsed = await this.parse(ClusterStop);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const context = await this.actionContext(parsed.flags);
    const { member, force } = parsed.flags;
    const result = await stopMembers({ name, members: repeatedValues(member), force }, context);
    this.print(renderActions(result, 'stop', this.style.stdout));
    if (result.changed) this.suggestNext(cmd`zkd cluster start ${name}`);
    return result;
  }
}
