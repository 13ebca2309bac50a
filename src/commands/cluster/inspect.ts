import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/target/cluster.js';
import { inspectEnsemble, type ClusterSettings } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';

export default class ClusterInspect extends ClusterCommand<ClusterSettings> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'refused'];
  static override summary = 'Print the settings of an ensemble as a file for "cluster up --file".';
  static override description =
    'Prints every setting as YAML, including the defaults, and no secrets. A comment has the connection string. It also works while the ensemble is down. It does not show changes that you made by hand inside a member.';
  static override examples = [
    { description: 'Print the settings as YAML', command: '<%= config.bin %> cluster inspect zk' },
    { description: 'Print them as JSON, for a script', command: '<%= config.bin %> cluster inspect zk --json' },
    {
      description: 'Print the connection string',
      command: '<%= config.bin %> cluster inspect zk --json | jq -r .connect',
    },
  ];
  static override args = clusterArgument;

  async run(): Promise<ClusterSettings> {
    const parsed = await this.parse(ClusterInspect);
    const name = await this.clusterName(parsed);
    const { document, file, warnings } = await inspectEnsemble(await this.engine(), name);
    this.output.print(file.trimEnd().split('\n'));
    for (const warning of warnings) this.output.printWarning(warning);
    return document;
  }
}
