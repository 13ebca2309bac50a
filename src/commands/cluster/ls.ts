import { ZkdCommand } from '../../cli/base/base-command.js';
import { engineFlags } from '../../cli/flags/target/engine.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { clusterList } from '../../cli/render/cluster/cluster.js';
import { listClusters, suggestFirstEnsemble, type ClusterSummary } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { listServerGroups } from '../../servers/containers/index.js';

interface LsResult {
  readonly clusters: readonly ClusterSummary[];
}

export default class ClusterLs extends ZkdCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['refused'];
  static override summary = 'List the ensembles on this engine.';
  static override description =
    'Queries only the container engine, not ZooKeeper. An ensemble of which only the volumes are left is listed as down, and "cluster up" starts it again. Other ZooKeepers on the engine are mentioned on stderr.';
  static override examples = [
    { description: 'List all ensembles', command: '<%= config.bin %> cluster ls' },
    { description: 'Print only their names, for a script', command: '<%= config.bin %> cluster ls --output name' },
  ];
  static override flags = { ...outputFlag, ...engineFlags };

  async run(): Promise<LsResult> {
    const { flags } = await this.parse(ClusterLs);
    const engine = await this.engine();
    const isTable = !this.output.isJson && ['table', 'wide'].includes(flags.output);
    const search = isTable ? listServerGroups(engine).catch(ignoreError('The list needs no hint')) : undefined;
    const clusters = await listClusters(engine, (name) => {
      this.output.printWarning(
        `Ensemble "${name}" was created by another version of zkd, and this version cannot read its labels`,
      );
    });
    await this.output.printList(
      clusters,
      { clusters },
      clusterList(this.output.style.stdout, clusters, new Date()),
      flags.output,
    );
    const hints = ((await search) ?? []).map(
      ({ name, containers }) =>
        advice`zkd does not manage the ZooKeeper in ${containers.join(', ')}. To check it: ${cmd`zkd cluster status --docker ${name}`}`,
    );
    for (const hint of this.output.suggestions.render(hints)) this.output.printInfo(hint);
    if (clusters.length > 0) return { clusters };
    const others = hints.length > 0 ? '' : '. For another ZooKeeper, use "zkd cluster status --connect HOST:PORT"';
    this.output.explainIfEmpty(clusters, {
      explanation: `This engine has no ensembles managed by zkd${others}`,
      next: await suggestFirstEnsemble(engine),
    });
    return { clusters };
  }
}
