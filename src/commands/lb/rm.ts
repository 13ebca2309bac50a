import { string as stringArg } from '@oclif/core/args';
import { boolean, string } from '@oclif/core/flags';
import {
  chooseBalancer,
  describeRegistry,
  planRemoval,
  type RemovalScope,
  type SparedBalancer,
} from '../../services/balancer/index.js';
import { parseIdentity } from '../../services/registry/index.js';
import { findRemote, type Remote } from '../../servers/remotes/index.js';
import { ZkdCommand } from '../../cli/base/base-command.js';
import { dryRunFlag, ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import { engineChoice, engineFlags, engineOfRemote } from '../../cli/flags/target/engine.js';
import { rejectOtherEngine } from '../../cli/target/remote-engine.js';
import type { Engine } from '../../engine/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { missingOkFlag } from '../../cli/flags/common/missing-ok.js';

interface RmResult {
  readonly balancer: string;
  readonly service: string;
  readonly changed: boolean;
  /** With --missing-ok, the service's balancers that were spared, if there are any. */
  readonly skipped?: readonly SparedBalancer[];
  readonly dryRun: boolean;
}

export default class LbRm extends ZkdCommand<RmResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'refused'];
  static override changes = true;
  static override summary = 'Remove a load balancer.';
  static override description = `Removes the load balancer's container, which closes its connections. A running load balancer requires --force. The service's containers and their records are not affected.
To remove only your own load balancer, pass --cluster. With only ZKD_CLUSTER or ZKD_CONNECT, zkd spares the load balancer of another ZooKeeper if it can verify the owner.`;
  static override examples = [
    { description: 'Remove the load balancer of the service web', command: '<%= config.bin %> lb rm web --force' },
    { description: 'Select it by the name of its container', command: '<%= config.bin %> lb rm zkd-lb-web --force' },
  ];
  static override args = {
    name: stringArg({
      description: "Name of the service, or of the load balancer's container.",
      required: true,
      ignoreStdin: true,
    }),
  };
  static override flags = {
    force: boolean({ char: 'f', summary: 'Remove the load balancer even if it is running.' }),
    cluster: string({
      helpValue: 'NAME',
      summary: "Remove only the service's load balancer for this ensemble or remote.",
    }),
    ...missingOkFlag('the load balancer'),
    ...dryRunFlag,
    ...engineFlags,
    ...ignoredYesFlag,
  };

  /** ZKD_CLUSTER only spares balancers, so it must not turn the removal to another engine. */
  #findExplicitRemote(): Remote | undefined {
    const name = this.invocation.explicitValueOf('cluster');
    return name === undefined ? undefined : findRemote(name, this.context.env);
  }

  async run(): Promise<RmResult> {
    const { args, flags } = await this.parse(LbRm);
    const remote = this.#findExplicitRemote();
    if (remote?.docker) {
      rejectOtherEngine(remote, this.invocation);
      this.output.suggestions.target = { topic: 'lb', explicit: remote.docker.engine, implied: {} };
    }
    const engine = await this.engine(engineOfRemote(remote) ?? engineChoice(flags, this.invocation.isExplicit));
    const scope = await this.#readScope(flags.cluster, engine);
    const choice = await chooseBalancer(engine, args.name, scope);
    if ('error' in choice) {
      const { error, skipped } = choice;
      await this.allowMissing({ balancer: args.name }, () => Promise.reject(error));
      return { balancer: args.name, service: args.name, changed: false, skipped, dryRun: this.isDryRun };
    }
    const { balancer } = choice;
    const { name, creation } = balancer;
    this.output.targetName = describeRegistry(creation.registry);
    await this.execute(await planRemoval(engine, balancer, { force: flags.force }));
    this.output.summarize(
      `${this.output.style.stdout.strong(name)}: ${this.isDryRun ? 'would be removed' : 'removed'}`,
    );
    return { balancer: name, service: creation.service, changed: true, dryRun: this.isDryRun };
  }

  async #readScope(flag: string | undefined, engine: Engine): Promise<RemovalScope> {
    const { env } = this.context;
    const cluster = flag ?? (env['ZKD_CLUSTER'] || undefined);
    const remote = cluster === undefined ? undefined : findRemote(cluster, env);
    const isOnlyGuard = flag === undefined;
    if (remote?.docker) {
      const { identifyRemoteServers } = await import('../../cli/target/remote-servers.js');
      const servers = await identifyRemoteServers(remote, engine, this.context, () => this.interruption());
      return { ...servers, cluster, isOnlyGuard };
    }
    // With both variables, `lb up --network` has used the connection string.
    const connectVariable = isOnlyGuard ? env['ZKD_CONNECT'] : undefined;
    const { connect } = parseIdentity(cluster, remote?.connect ?? connectVariable);
    return { cluster, connect, isOnlyGuard, rivals: { open: (options) => this.context.openSession(options) } };
  }
}
