import { string } from '@oclif/core/flags';
import { UpCommand } from '../../cli/base/up-command.js';
import { upFlags } from '../../cli/flags/cluster/up.js';
import { clusterArgumentWith } from '../../cli/flags/target/cluster.js';
import { engineChoice } from '../../cli/flags/target/engine.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { readChildCommand } from '../../cli/shared/child-command.js';
import { findEnsembleAgents, stopOrphanedAgent } from '../../cli/target/ensemble-agents.js';
import { bringUp, generateRunName, withEnsemble, type UpRequest, type UpResult } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { ChildOptions } from '../../runtime/process/run-child.js';
import { runInForeground } from '../../runtime/watchdog/run-in-foreground.js';
import type { Watchdog } from '../../runtime/watchdog/watchdog-client.js';
import { AgentStore, hasLostEnsemble } from '../../services/registry/detached/index.js';

/** The flags that the short help describes, in this order. The help of `cluster up` describes more of them. */
const COMMON_FLAGS = ['size', 'logs', 'image', 'file', 'client-port', 'bind', 'ephemeral', 'secure', 'timeout'];

/** Puts the common flags first, and marks the others as advanced. */
function withCommonFirst<Flags extends Readonly<Record<string, object>>>(flags: Flags): Flags {
  const common = Object.fromEntries(COMMON_FLAGS.map((name) => [name, { ...flags[name], helpGroup: undefined }]));
  const others = Object.fromEntries(Object.entries(flags).filter(([name]) => !COMMON_FLAGS.includes(name)));
  // Unlike `cluster up`, this command never converts an existing ensemble.
  const secure = { ...common['secure'], summary: 'Require mutual TLS from members and clients.' };
  const clientPort = {
    ...common['client-port'],
    summary: `First of the members' consecutive host ports. [default: auto with a COMMAND, else as for "cluster up"]`,
  };
  return { ...common, secure, 'client-port': clientPort, ...advanced(others) } as unknown as Flags;
}

const { 'replace-host': _replaceHost, ...creationFlags } = upFlags;
const keepOnFailure = {
  ...upFlags['keep-on-failure'],
  summary: 'Keep the ensemble and its services if it does not become ready, if the COMMAND fails, or if zkd is killed.',
};

export default class ClusterRun extends UpCommand {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'timeout', 'refused'];
  static override takesChild = true;
  static override changes = true;
  static override summary = 'Run a command with a temporary ensemble, or create a new ensemble.';
  static override usage = 'cluster run [NAME] [-- COMMAND...]';
  static override description = `With a COMMAND, zkd starts an ensemble with a unique name and free ports, and passes its address to the command in ZKD_CONNECT. When the command exits, zkd removes the ensemble with its data, services and balancers, and exits with the command's exit code.
Without a COMMAND, it works like "cluster up", but fails if the ensemble or its data volumes already exist. The ensemble then runs until you remove it.`;
  static override examples = [
    {
      description: 'Run your tests, and save the server logs if they fail',
      command: '<%= config.bin %> cluster run --size 1 --logs zk-logs -- make test',
    },
    {
      description: 'Create an ensemble for several steps of a CI job',
      command: '<%= config.bin %> cluster run "ci$CI_JOB_ID" --ephemeral --client-port auto',
    },
  ];
  static override args = clusterArgumentWith('[default: a unique name with a COMMAND, else as for "cluster up"]');
  static override flags = withCommonFirst({
    ...creationFlags,
    'keep-on-failure': keepOnFailure,
    logs: string({
      env: 'ZKD_LOGS',
      helpValue: 'DIR',
      summary:
        'Export the logs of the servers and services to this folder if the COMMAND or the start of the ensemble fails.',
    }),
  });

  protected override get exitsAsChild(): boolean {
    return this.invocation.child !== undefined;
  }

  async run(): Promise<UpResult> {
    const { args, flags } = await this.parse(ClusterRun);
    const child = readChildCommand(flags, this.invocation, this.output, this.context);
    if (this.invocation.isExplicit('logs') && !(child && flags.logs))
      throw new ZkdError('usage', '--logs requires a folder, and a command after "--"');
    if (!child) return this.#create(await this.buildRequest({ mode: 'run', args, flags }));
    const uniqueName = generateRunName();
    const request = await this.buildRequest({ mode: 'run', args, flags, temporaryName: uniqueName });
    const context = await this.upContext();
    const watchdog = await this.context.startWatchdog((text) => this.output.printWarning(text));
    // The next job may reuse any other name while the watchdog is still removing the ensemble.
    if (request.name === uniqueName && !request.keepOnFailure) {
      const engine = engineChoice(flags, this.invocation.isExplicit);
      watchdog.send({ kind: 'ensemble', ensemble: { name: uniqueName, engine } });
    }
    try {
      const result = await withEnsemble({ ...request, logs: flags.logs }, context, (environment) =>
        this.#runChild({ ...child, env: { ...child.env, ...environment } }, watchdog),
      );
      if (request.dryRun) await this.printResult(request, result);
      else
        await this.#stopAgents(request.name, context.engine).catch(
          ignoreError('An agent notices the removal by itself'),
        );
      return result;
    } finally {
      watchdog.send({ kind: 'ensemble', ensemble: null });
      watchdog.close();
    }
  }

  async #create(request: UpRequest): Promise<UpResult> {
    const result = await bringUp(request, await this.contextWithPlan(request));
    await this.printResult(request, result);
    return result;
  }

  /** Stops the detached agents that the command has started, unless the ensemble was kept. */
  async #stopAgents(name: string, engine: Engine): Promise<void> {
    const store = new AgentStore(this.context.env, await this.context.loadAgentProcesses());
    for (const agent of await findEnsembleAgents(name, engine, store))
      if (await hasLostEnsemble(engine, agent)) this.output.printInfo(await stopOrphanedAgent(agent, store.processes));
  }

  async #runChild(child: ChildOptions, watchdog: Watchdog): Promise<boolean> {
    this.signals.handOver();

    this.childReport.isStarted = true;
    const hasOwnGroup = this.context.stdin.isTTY !== true;
    const { exitCode, startError } = await runInForeground({ ...child, hasOwnGroup }, watchdog);
    // Handle signals in zkd again. Otherwise one more signal would kill zkd before it has removed the ensemble.
    this.interruption();
    if (startError !== null) this.output.printError(`Cannot run ${JSON.stringify(child.command[0])}: ${startError}`);
    await this.childReport.exitAsChild({ source: 'child', code: exitCode });
    return exitCode === 0;
  }
}
