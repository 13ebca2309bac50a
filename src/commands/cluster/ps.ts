import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/target/cluster.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { memberList } from '../../cli/render/cluster/cluster.js';
import { listMembers, type ListedMember } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface PsResult {
  readonly members: readonly ListedMember[];
}

export default class ClusterPs extends ClusterCommand<PsResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'refused'];
  static override summary = 'List the containers of an ensemble.';
  static override description =
    'Queries only the container engine, so it also works without a quorum. To see the roles and the health of the members, use "cluster status".';
  static override examples = [
    { description: 'List the containers of the only ensemble on this engine', command: '<%= config.bin %> cluster ps' },
    { description: 'Print only their names, for a script', command: '<%= config.bin %> cluster ps zk --output name' },
  ];
  static override args = clusterArgument;
  static override flags = { ...outputFlag };

  async run(): Promise<PsResult> {
    const parsed = await this.parse(ClusterPs);
    const name = await this.clusterName(parsed);
    const members = await listMembers(await this.engine(), name);
    const view = memberList(this.output.style.stdout, members, new Date());
    await this.output.printList(members, { members }, view, parsed.flags.output);
    this.output.explainIfEmpty(members, {
      explanation: `Ensemble "${name}" has no containers; its data volumes are kept`,
      next: cmd`zkd cluster up ${name}`,
    });
    return { members };
  }
}
