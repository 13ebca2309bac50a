import { boolean } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { explicitClusterArgument } from '../../cli/flags/target/cluster.js';
import { ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { membersArgument, membersFlag } from '../../cli/flags/cluster/member.js';
import { rejectServicesWithMembers } from '../../cli/flags/cluster/services.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { renderActions } from '../../cli/render/cluster/actions.js';
import { stopMembers, type ActionResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface ClusterStopResult extends ActionResult {
  /** Present only with --services. */
  readonly services?: { readonly stopped: readonly string[] };
}

export default class ClusterStop extends ClusterCommand<ClusterStopResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Stop an ensemble, or some of its members.';
  static override description = `Keeps the containers and their data. The members stay stopped, even if the engine restarts, until you run "cluster start" or "cluster up".
With --member, the command refuses to stop members that the quorum needs, unless you pass --force.`;
  static override examples = [
    { description: 'Stop all members', command: '<%= config.bin %> cluster stop zk' },
    { description: 'Put a whole environment to sleep', command: '<%= config.bin %> cluster stop zk --services' },
    {
      description: 'Stop one member, even if the ensemble loses its quorum',
      command: '<%= config.bin %> cluster stop zk --member 2 --force',
    },
  ];
  static override args = { ...explicitClusterArgument, ...membersArgument };
  static override flags = {
    ...membersFlag,
    services: boolean({ summary: "First stop the ensemble's load balancers, services and jobs." }),
    force: boolean({ summary: 'Stop the members even if this loses the quorum, or data that exists only in memory.' }),
    ...advanced({ ...ignoredYesFlag, ...verboseFlag }),
  };

  async run(): Promise<ClusterStopResult> {
    const parsed = await this.parse(ClusterStop);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const { member, services, force } = parsed.flags;
    const members = repeatedValues(member);
    rejectServicesWithMembers(services, members);
    const context = await this.actionContext();
    let stopped: string[] = [];
    const stopServices = async (): Promise<void> => {
      const { putServicesToSleep } = await import('../../services/deployment/index.js');
      stopped = await putServicesToSleep(name, context);
    };
    const result = await stopMembers(
      { name, members, force, beforeStop: services ? stopServices : undefined },
      context,
    );
    const changed = result.changed || stopped.length > 0;
    for (const container of stopped) this.output.print(`${container}: stopped`);
    if (result.changed || stopped.length === 0)
      this.output.print(renderActions(result, 'stop', this.output.style.stdout));
    if (changed) this.output.suggestNext(cmd`zkd cluster start ${name} ${services ? ['--services'] : []}`);
    return { ...result, changed, ...(services && { services: { stopped } }) };
  }
}
