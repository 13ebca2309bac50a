import { boolean } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { explicitClusterArgument } from '../../cli/flags/target/cluster.js';
import { dryRunFlag, ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { membersArgument, membersFlag } from '../../cli/flags/cluster/member.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { mentionDeletedCopies, mentionDeletedData, renderRemoval } from '../../cli/render/cluster/actions.js';
import { removeContainers, type RemovalResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { missingOkFlag } from '../../cli/flags/common/missing-ok.js';

export default class ClusterRm extends ClusterCommand<RemovalResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Remove the stopped containers of an ensemble.';
  static override description =
    'Keeps the data volumes unless you pass --volumes, so "cluster up" can recreate the members. To stop and remove an ensemble in one step, use "cluster down".';
  static override examples = [
    { description: 'Remove a stopped ensemble, and keep its data', command: '<%= config.bin %> cluster rm zk' },
    {
      description: 'Remove the container of a running member',
      command: '<%= config.bin %> cluster rm zk 2 --force',
    },
  ];
  static override args = { ...explicitClusterArgument, ...membersArgument };
  static override flags = {
    ...membersFlag,
    force: boolean({ char: 'f', summary: 'Also remove running containers.' }),
    volumes: boolean({ summary: 'Also remove the data volumes.' }),
    ...missingOkFlag('the ensemble, or the container of a member,'),
    ...dryRunFlag,
    ...advanced({ ...ignoredYesFlag, ...verboseFlag }),
  };

  async run(): Promise<RemovalResult> {
    const parsed = await this.parse(ClusterRm);
    const name = await this.clusterName(parsed, { requiresExplicitName: true });
    const context = await this.actionContext();
    const { member, force, volumes, 'dry-run': dryRun } = parsed.flags;
    const members = repeatedValues(member);
    const request = { name, members, force, volumes, dryRun, skipsMissingMembers: parsed.flags['missing-ok'] };
    const reason = members.length > 0 ? 'no-such-member' : 'no-such-ensemble';
    const result = await this.allowMissing({ reason }, () =>
      removeContainers(request, { ...context, show: this.changeOptions.show }),
    );
    if (!result) return { cluster: name, changed: false, members: [], volumes: [], kept: [], dryRun, tookMs: 0 };
    const deletion = members.length > 0 ? mentionDeletedCopies(result, volumes) : mentionDeletedData(result, volumes);
    this.output.print(renderRemoval(result) + deletion);
    return result;
  }
}
