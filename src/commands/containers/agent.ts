import { boolean, option, string } from '@oclif/core/flags';
import { withBriefSession } from '../../cli/agent/brief-session.js';
import { findLocalAgents } from '../../cli/agent/local-agents.js';
import { setExitCode } from '../../cli/exit-code.js';
import { findRegistryBalancers, runAgentWithBalancers } from '../../services/balancer/index.js';
import { addressFlags, preferredNetworkFlag, recordFlags, rootFlag } from '../../cli/flags/services/registry.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import { renderAgentEntry, renderDetached, renderRecordChanges } from '../../cli/render/services/agent.js';
import { renderSynced } from '../../cli/render/services/balancer.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { PLAIN_STYLE } from '../../cli/terminal/style.js';
import { isInterruption, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import {
  findAgent,
  parseFilterTerm,
  planRegisterOnce,
  previewAgent,
  toFilter,
  type AgentContext,
  type AgentLogEntry,
  type AgentPresence,
  type AgentRules,
  type RegisterOnceResult,
} from '../../services/registry/index.js';
import { durationFlag } from '../../cli/flags/common/duration.js';
import { retryStartFlag } from '../../cli/flags/common/unattended.js';
import type { InferredFlags } from '@oclif/core/interfaces';
import type { Failure } from '../../cli/failure.js';
import { rejectOnWindows } from '../../cli/native-windows.js';
import { readAgentScope, selectAgentsToStop } from '../../cli/target/agent-scope.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { digest } from '../../runtime/digest.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import {
  AgentStore,
  enterBackground,
  startDetachedAgent,
  type DetachedAgent,
  type DetachResult,
} from '../../services/registry/detached/index.js';
import { ENGINE_FLAGS, TARGET_FLAGS } from '../../cli/flags/target/names.js';

interface PassResult extends RegisterOnceResult {
  readonly dryRun: boolean;
}

interface AgentStopResult {
  readonly changed: boolean;
  readonly stopped: readonly Pick<DetachResult, 'pid' | 'logFile'>[];
  /** The agent that keeps running, if there was none to stop. It is another user's, or is not a detached one. */
  readonly otherAgent?: string;
  readonly dryRun: boolean;
}

/** An agent in the foreground streams its output, so its result is empty. */
type AgentResult = PassResult | DetachResult | AgentStopResult | Record<string, never>;

/** The flags that select an agent, or that affect only the command that starts it. */
const UNCOMPARED_FLAGS = new Set([
  ...TARGET_FLAGS,
  ...ENGINE_FLAGS,
  ...['kube-context', 'chroot', 'via', 'via-command', 'root'],
  ...['detach', 'retry-start', 'yes', 'json', 'quiet', 'no-color'],
]);

/** Returns a digest of each flag in which two agents can differ. */
function digestFlags(flags: AgentFlags): Record<string, string> {
  // The state of an agent from an earlier release has no entry for the filter.
  const filter = flags.filter && toFilter(flags.filter);
  const values: Record<string, unknown> = { ...flags, filter, tag: repeatedValues(flags.tag).toSorted() };
  const compared = Object.entries(values).filter(([name, value]) => Boolean(value) && !UNCOMPARED_FLAGS.has(name));
  return Object.fromEntries(compared.map(([name, value]) => [name, digest(value)]));
}

const isOrdinary = (error: unknown): boolean => !isInterruption(error);

type AgentFlags = InferredFlags<typeof ContainersAgent.flags>;

export default class ContainersAgent extends RegistryCommand<AgentResult> {
  static override exits: readonly ExitCodeName[] = [
    'partial',
    'conflict',
    'engine-unavailable',
    'zookeeper-unavailable',
    'denied',
  ];
  static override changes = true;
  static override summary = 'Register running containers, and keep the registry up to date.';
  static override description = `The agent runs until you stop it. It registers each container of this engine while the container is running and healthy, and it updates the load balancers of this engine. Its records disappear when it exits.
The labels zkd.service and zkd.port, or the SERVICE_* variables of registrator, set the service name and the port. Other containers that publish a port are registered under the name of their image, unless you pass --explicit.`;
  static override examples = [
    { description: 'Register the containers of this engine', command: '<%= config.bin %> containers agent' },
    {
      description: 'Run in the background, and register only the containers on one network',
      command: '<%= config.bin %> containers agent --explicit --detach --filter network=zkd-zk',
    },
    {
      description: 'Register labelled containers only, for clients on other hosts',
      command: '<%= config.bin %> containers agent --explicit --advertise published --host-address 10.0.0.5',
    },
    {
      description: 'Register the current containers permanently, and exit',
      command: '<%= config.bin %> containers agent --once --json',
    },
  ];
  static override flags = {
    explicit: boolean({ default: false, summary: 'Register only containers that name a service.' }),
    filter: string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'KEY=VALUE',
      parse: async (input) => parseFilterTerm(input),
      summary: 'Register only containers with this label, network or name, as in "docker ps". Can be repeated.',
    }),
    detach: boolean({
      summary: 'Continue in the background after the first registration pass.',
      exclusive: ['once', 'stop'],
    }),
    stop: boolean({ summary: 'Stop the agent that --detach or another command has started.', exclusive: ['once'] }),
    ...addressFlags,
    once: boolean({ summary: 'Write persistent records once, and exit.' }),
    ...dryRunFlag,
    ...advanced({
      ...preferredNetworkFlag,
      ...recordFlags,
      resync: durationFlag({
        env: 'ZKD_RESYNC',
        summary: 'Time between two full checks of all containers.',
        default: '60s',
        label: 'Resync',
      }),
      'on-exit': option({
        options: ['deregister', 'keep'] as const,
        env: 'ZKD_ON_EXIT',
        default: 'deregister',
        summary: 'Remove the records when the agent exits, or keep them until its session expires.',
      })(),
      ...retryStartFlag(),
      ...rootFlag,
      ...protectionYesFlag,
    }),
  };

  async run(): Promise<AgentResult> {
    const { flags } = await this.parse(ContainersAgent);
    if (flags.stop) return this.#stop(flags);
    if (flags.detach) rejectOnWindows(this.context.platform, '--detach', 'signals');
    // With `--detach`, the command in the foreground repeats a failed start, so that the user sees the cause.
    if (this.context.background) return this.#start(flags);
    return this.sessions.retryStart(() => this.#start(flags));
  }

  protected override async toFailure(error: Error): Promise<Failure<Suggestion>> {
    const failure = await super.toFailure(error);
    const { background } = this.context;
    if (!background || isInterruption(error)) return failure;
    const suggestions = this.output.suggestions.render(failure.suggestions);
    background.report({ status: 'failed', failure: { ...failure, suggestions } });
    return failure;
  }

  async #start(flags: AgentFlags): Promise<AgentResult> {
    const engine = await this.engine();
    const { advertise, explicit: isExplicit, payload, network, root, resync: resyncMs, 'on-exit': onExit } = flags;
    const hostAddress = flags['host-address'] ?? engine.endpoint.remoteHost ?? undefined;
    const rules: AgentRules = {
      advertise,
      isExplicit,
      payload,
      network,
      root,
      resyncMs,
      onExit,
      hostAddress,
      isHostAddressDerived: flags['host-address'] === undefined,
      tags: repeatedValues(flags.tag),
      filter: toFilter(flags.filter ?? []),
    };
    if (advertise === 'host' && hostAddress === undefined)
      throw new ZkdError('usage', '--advertise host requires --host-address');
    if (payload === 'spring')
      this.output.printWarning('Curator clients without Spring Cloud cannot read records with the Spring payload');
    const { background } = this.context;
    if (flags.detach && !background && !this.isDryRun) return this.#detach(flags);
    if (flags.once) return this.#runOnce(rules);
    if (this.isDryRun) return this.#preview(rules);
    this.isStream = true;
    this.sessions.staysOpen = onExit === 'keep';
    await this.stream(async (signal) => {
      const base: AgentContext = {
        engine,
        signal,
        open: this.sessions.openSession,
        identify: () => this.identity.read(engine),
        log: (entry) => this.#printEntry(entry),
        onKeep: () => {
          this.sessions.staysOpen = true;
        },
      };
      const context = background ? await enterBackground(background, await this.#openStore(), base) : base;
      await runAgentWithBalancers(rules, context, {
        describeSync: (name, synced) => renderSynced(name, synced, PLAIN_STYLE),
        render: (text) => this.output.suggestions.render([text]).join(' '),
      });
    });
    return {};
  }

  async #openStore(): Promise<AgentStore> {
    return new AgentStore(this.context.env, await this.context.loadAgentProcesses());
  }

  async #detach(flags: AgentFlags): Promise<DetachResult> {
    const target = await this.targets.first();
    await this.changeOptions.authorize?.();
    const request = {
      scope: await readAgentScope(this.targets, flags.root),
      flags: digestFlags(flags),
      // The agent cannot prompt for a confirmation or for its ensemble.
      argv: [...this.argv, '--yes', '--no-color'],
      env: { ...this.context.env, ...(target.kind === 'ensemble' && { ZKD_CLUSTER: target.cluster }) },
    };
    const result = await startDetachedAgent(request, {
      store: await this.#openStore(),
      engine: await this.engine(),
      signal: this.interruption(),
      findServers: async () => (await this.sessions.connection()).servers,
      warn: (text) => this.output.printWarning(text),
    });
    await this.#stopReplacedAgents(flags.root);
    this.output.summarize(renderDetached(result));
    this.output.print(`Log: ${result.logFile}`);
    return result;
  }

  async #stop({ root }: AgentFlags): Promise<AgentStopResult> {
    const store = await this.#openStore();
    const selected = await selectAgentsToStop(await store.listRunning(), this.targets, root);
    // An automatic agent has the name of its ensemble, even if a command has reached that through a remote.
    const agents = selected.length > 0 ? selected : await this.#findAutomaticAgents(root, store);
    const otherAgent = agents.length === 0 ? await this.#reportNothingToStop(root) : undefined;
    for (const agent of agents) {
      await this.execute({
        steps: [`stop the agent (process ${agent.pid})`],
        preview: () => undefined,
        apply: () => store.processes.stop(agent),
      });
      if (!this.isDryRun) this.output.summarize(`Stopped the agent, process ${agent.pid}`);
    }
    const stopped = agents.map(({ pid, logFile }) => ({ pid, logFile }));
    return { changed: stopped.length > 0, stopped, otherAgent, dryRun: this.isDryRun };
  }

  /** Returns the agent that ZooKeeper knows, if there is one. */
  async #reportNothingToStop(root: string): Promise<string | undefined> {
    const lookUp = async (): Promise<AgentPresence> => {
      const [target, { id }] = await Promise.all([
        this.targets.first(),
        this.engine().then((engine) => engine.identify()),
      ]);
      return withBriefSession(target, this.agentHost, (session) => findAgent(session, id, root));
    };
    const agent = await lookUp().catch(ignoreError('--stop also works without ZooKeeper', { only: isOrdinary }));
    if (agent?.state !== 'running') {
      const finding = agent?.state === 'absent' ? 'no agent is running' : 'you have no detached agent';
      this.output.printInfo(this.output.withTarget(`Nothing to do: ${finding} for ${root}`));
      return undefined;
    }
    const finding = `The agent for ${root} (${agent.description}) was not stopped, because it is not one of your detached agents`;
    this.output.printWarning(`${this.output.withTarget(finding)}. Stop it where it was started, and as the same user`);
    return agent.description;
  }

  async #findAutomaticAgents(root: string, store: AgentStore): Promise<DetachedAgent[]> {
    const find = async (): Promise<DetachedAgent[]> => {
      if (!(await store.listRunning()).some(({ isAutomatic }) => isAutomatic)) return [];
      const engine = await this.engine();
      const { cluster } = await this.identity.read(engine);
      if (cluster === undefined) return [];
      const agents = await findLocalAgents({ cluster, root, chroot: this.targets.selection.chroot }, engine, store);
      return agents.filter(({ isAutomatic }) => isAutomatic);
    };
    return find().catch(ignoreError('The target is no managed ensemble', { only: isOrdinary, fallback: [] }));
  }

  /** An automatic agent leaves by itself when it is replaced. This waits for its exit, and ends one that is stuck. */
  async #stopReplacedAgents(root: string): Promise<void> {
    const store = await this.#openStore();
    for (const agent of await this.#findAutomaticAgents(root, store)) await store.processes.stop(agent);
  }

  async #runOnce(rules: AgentRules): Promise<PassResult> {
    const result = await this.sessions.run(async (session, signal) => {
      const engine = await this.engine();
      const identity = await this.identity.read(engine);
      return this.execute(await planRegisterOnce({ ...rules, ...identity }, engine, session, signal));
    });
    if (!this.isDryRun) await this.#stopReplacedAgents(rules.root);
    if (result.problems.length > 0) setExitCode('partial');
    return this.#printResult(result);
  }

  #preview(rules: AgentRules): Promise<PassResult> {
    return this.sessions.run(async (session) => {
      const engine = await this.engine();
      const identity = await this.identity.read(engine);
      const result = this.#printResult(await previewAgent({ ...rules, ...identity }, engine, session));
      const balancers = await findRegistryBalancers(session, engine, { ...identity, isAgent: true });
      for (const { name } of balancers)
        this.output.printInfo(`An agent also keeps the servers of balancer "${name}" up to date`);
      return result;
    });
  }

  #printResult(result: RegisterOnceResult): PassResult {
    for (const { container, problem } of result.problems) this.output.printWarning(`${container}: ${problem}`);
    for (const note of result.notes) this.output.printWarning(note);
    const { changes, registered } = result;
    this.output.print(renderRecordChanges(changes, this.output.style.stdout, this.isDryRun));
    const total = `${registered} ${this.isDryRun ? 'would be registered' : 'registered'}`;
    this.output.summarize(changes.length === 0 ? `${total}, nothing to do` : total);
    return { ...result, dryRun: this.isDryRun };
  }

  /** Prints a log entry. Changes of records are the result and go to stdout; everything else goes to stderr. */
  #printEntry(logged: AgentLogEntry): void {
    const isStart = logged.event === 'leading' || logged.event === 'standing-by';
    const entry = isStart ? { ...logged, message: this.output.withTarget(logged.message) } : logged;
    const time = new Date().toISOString();
    if (this.output.isJson) return this.logJson({ time, ...entry });
    const isChange = 'path' in entry;
    const style = isChange ? this.output.style.stdout : this.output.style.stderr;
    const line = renderAgentEntry(entry, time, style);
    // `--quiet` does not apply to a log file.
    if (isChange || this.context.background) this.output.print(line);
    else this.output.printInfo(line);
  }
}
