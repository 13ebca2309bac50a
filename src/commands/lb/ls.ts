import { describeBalancers, findBalancers, syncCommand, type BalancerSummary } from '../../services/balancer/index.js';
import { describeUnattendedBalancers } from '../../cli/agent/unattended-balancers.js';
import { ZkdCommand } from '../../cli/base/base-command.js';
import { engineFlags } from '../../cli/flags/target/engine.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { balancerList } from '../../cli/render/services/balancer.js';
import { findRemote } from '../../servers/remotes/index.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

interface LsResult {
  readonly balancers: readonly BalancerSummary[];
}

export default class LbLs extends ZkdCommand<LsResult> {
  static override summary = 'List the load balancers on this engine.';
  static override description = `Shows how many servers of each load balancer pass their health check, and how many connections are open. If HAProxy does not respond, the list shows why. It warns if the managed ensemble of a load balancer has no agent. If ZKD_CLUSTER names an ensemble, the load balancers of other ensembles are left out.`;
  static override examples = [
    { description: 'List all load balancers', command: '<%= config.bin %> lb ls' },
    { description: 'Also show networks, health checks and images', command: '<%= config.bin %> lb ls --output wide' },
  ];
  static override flags = { ...outputFlag, ...engineFlags };

  async run(): Promise<LsResult> {
    const { flags } = await this.parse(LbLs);
    const engine = await this.engine();
    const cluster = this.#readSelectedEnsemble();
    const all = await findBalancers(engine, ({ message }) => this.output.printWarning(message));
    const own = all.filter(
      ({ creation }) => cluster === undefined || (creation.registry.cluster ?? cluster) === cluster,
    );
    const [balancers, warnings] = await Promise.all([
      describeBalancers(engine, own),
      describeUnattendedBalancers(own, { targets: this.targets, signal: this.interruption() }),
    ]);
    for (const warning of warnings) this.output.printWarning(warning);
    for (const balancer of own) {
      const problem = balancers.find(({ name }) => name === balancer.name)?.lookupProblem;
      if (!problem) continue;
      this.output.printWarning(advice`${balancer.name}: ${problem}. To repair it: ${syncCommand(balancer)}`);
    }
    const style = this.output.style.stdout;
    await this.output.printList(balancers, { balancers }, balancerList(style), flags.output);
    this.output.explainIfEmpty(balancers, {
      explanation:
        all.length > own.length
          ? `Ensemble "${cluster}" of ZKD_CLUSTER has no load balancers, but other ensembles do`
          : 'This engine has no zkd load balancers',
      next: cmd`zkd lb up SERVICE --publish 127.0.0.1:8080`,
    });
    return { balancers };
  }

  /** A remote hides nothing, because it may lead to any ensemble. */
  #readSelectedEnsemble(): string | undefined {
    const { env } = this.context;
    const name = env['ZKD_CLUSTER'];
    return name && !findRemote(name, env) ? name : undefined;
  }
}
