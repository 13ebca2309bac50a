/**
 * The targets of one command. Each side is resolved at its first use and only once, so that the user is not prompted or
 * warned again when a session is reopened. A resolved target is named in the command's summaries and suggestions.
 */
import { Connection, type Access } from '../../servers/connection/index.js';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { Lazy } from '../../runtime/async/lazy.js';
import type { CommandContext } from '../command-context.js';
import { explainRemoteCredentials, listRemoteNames, suggestSimilarRemote } from '../hints/remotes.js';
import type { Invocation } from '../input/invocation.js';
import { rejectOnWindows } from '../native-windows.js';
import type { Output } from '../output/output.js';
import { OTHER_SIDE_FLAGS } from '../output/target-flags.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { readTargetAccess, type AccessContext, type AccessOptions } from './access.js';
import { findEnsemblesAt } from './ensemble-variables.js';
import { findKubeServers } from './kube.js';
import {
  chooseEnsemble,
  rejectConflictingFlags,
  rejectRemote,
  resolveTarget,
  type TargetContext,
} from './resolve-target.js';
import { rejectOtherEngine } from './remote-engine.js';
import { parseRoute } from './route.js';
import { connectOfVariable, hasAccessFlags, readSelection, withClusterFlag, type Selection } from './selection.js';
import { FIRST_SIDE, SECOND_SIDE, type Side } from './side.js';
import { describeTarget, equivalentEnsembleOf, type Target } from './target.js';
import { Tunnels } from './tunnels.js';
import { dependsOnFolder, findDiscoveryFlag, TARGET_FLAGS } from '../flags/target/names.js';
import { usesRegistry } from '../output/suggestion.js';
import { withManagedFipsAdvice, type ConnectTarget } from '../../zookeeper/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export interface TargetsOptions extends Pick<TargetContext, 'isChanging' | 'onlyReads' | 'queryOptionalEngine'> {
  readonly engine: (side: Side) => Promise<Engine>;
  readonly context: CommandContext;
  readonly invocation: Invocation;
  readonly output: Output;
  /** The parsed flags. */
  readonly flags: Readonly<Record<string, unknown>>;
  /** The argument that names an ensemble or a remote. */
  readonly argument: string | undefined;
  readonly interruption: () => AbortSignal;
}

export type ConnectionOptions = AccessOptions & Pick<Access, 'timeoutMs' | 'sessionTimeoutMs' | 'mayBeReadOnly'>;

/** All lines of a shell share this error, because collecting a stack trace is slow. */
const COMMAND_ENDED = new ZkdError('interrupted', 'The command has ended');

export class Targets {
  /** What the functions that examine a target need. */
  readonly context: AccessContext;
  readonly #options: TargetsOptions;
  readonly #tunnels = new Tunnels();
  /** Aborts at the end of the command, which stops every kubectl that is still running. */
  readonly #end = new AbortController();
  readonly #first = new Lazy<Target>();
  readonly #second = new Lazy<Target>();
  #firstSelection: Selection;
  #secondSelection: Selection | undefined;
  /** The latest name that was checked not to be a remote. */
  #ensembleName: string | undefined;

  constructor(options: TargetsOptions) {
    const { context, invocation, output, flags } = options;
    const { env, shell } = context;
    this.#options = options;
    this.context = this.#contextOf(FIRST_SIDE);
    const acceptsAddresses = shell !== undefined || (invocation.accepts('docker') && invocation.accepts('cluster'));
    const logsIn = shell !== undefined || invocation.accepts('auth-file');
    const input = { flags, isExplicit: invocation.isExplicit, acceptsAddresses, logsIn, env };
    const argument = acceptsAddresses ? options.argument : undefined;
    this.#firstSelection = shell?.target.selection ?? readSelection(FIRST_SIDE, { ...input, argument });
    const hasSecondSide = TARGET_FLAGS.some((name) => flags[`to-${name}`] !== undefined);
    this.#secondSelection = hasSecondSide ? readSelection(SECOND_SIDE, input, this.#firstSelection) : undefined;
    if (shell) this.#nameTarget(shell.target.resolved);
    else this.#checkFirstSide();
    for (const selection of shell ? [this.#secondSelection] : [this.#firstSelection, this.#secondSelection])
      if (selection?.remote) output.suggestions.useRemote(selection.side, selection.remote);
  }

  #contextOf(side: Side): AccessContext {
    const options = this.#options;
    const { context, output, flags } = options;
    const { env } = context;
    const timeoutMs = flags['timeout'] as number | undefined;
    return {
      env,
      isChanging: options.isChanging,
      onlyReads: options.onlyReads,
      engine: () => options.engine(side),
      queryOptionalEngine: options.queryOptionalEngine,
      findEnsemblesAt: (servers) => findEnsemblesAt(servers, options.queryOptionalEngine),
      probe: context.queryServer,
      findKubeServers: (request, chroot) => {
        rejectOnWindows(context.platform, '--kube', 'shell');
        const signal = AbortSignal.any([options.interruption(), this.#end.signal]);
        return findKubeServers(request, chroot, { env, signal, timeoutMs });
      },
      findDockerServers: async (request, chroot) => {
        const [{ findDockerServers }, engine] = await Promise.all([import('./docker.js'), options.engine(side)]);
        return findDockerServers(engine, { ...request, timeoutMs, interruption: options.interruption }, chroot);
      },
      // The access to a target is read again for each connection.
      warn: output.printWarningOnce,
      prompt: output.terminal.interactive ? (names) => this.#promptForEnsemble(names) : undefined,
      openTunnel: (route, servers) =>
        this.#tunnels.open(route, servers, context, { signal: options.interruption(), timeoutMs }),
    };
  }

  /** Lets `--docker` with a member or the project of a managed ensemble select that ensemble. Call this first. */
  async selectEnsemblesOfMembers(): Promise<void> {
    if (!this.#options.context.shell) this.#firstSelection = await this.#selectEnsembleOfMember(this.#firstSelection);
    this.#secondSelection &&= await this.#selectEnsembleOfMember(this.#secondSelection);
  }

  async #selectEnsembleOfMember(selection: Selection): Promise<Selection> {
    if (selection.docker === undefined || selection.remote) return selection;
    rejectConflictingFlags(selection);
    const opening = this.#options.engine(selection.side);
    const [{ findManagedEnsemble }, engine] = await Promise.all([import('./docker.js'), opening]);
    const cluster = await findManagedEnsemble(engine, selection.docker);
    if (cluster === undefined) return selection;
    this.#options.output.suggestions.useEnsemble(selection.side, cluster);
    return withClusterFlag(selection, cluster);
  }

  /** What the flags and variables select for the first side, which is known without the engine. */
  get selection(): Selection {
    return this.#firstSelection;
  }

  /** The side that a changing command changes. Between two ZooKeepers, that is the second. */
  get changedSelection(): Selection {
    return this.#secondSelection ?? this.#firstSelection;
  }

  get hasSecondSide(): boolean {
    return this.#secondSelection !== undefined;
  }

  #checkFirstSide(): void {
    const { flags, invocation, context } = this.#options;
    const { remote, connect, isExplicit, argument } = this.#firstSelection;
    if (remote && flags['super-user'] === true)
      throw new ZkdError('usage', `--super-user requires an ensemble managed by zkd, but "${remote.name}" is a remote`);
    if (remote && !this.hasSecondSide) rejectOtherEngine(remote, invocation);
    // `--context REMOTE` is a habit from kubectl. If a variable selects the servers, the command would work on those
    // without a word.
    const isFromVariable = connect && argument === undefined && !isExplicit('connect') && !isExplicit('cluster');
    const name = invocation.explicitValueOf('context');
    if (name === undefined || !isFromVariable || !listRemoteNames(context.env).includes(name)) return;
    throw new ZkdError('usage', `--context selects a Docker context, not the remote "${name}"`, {
      suggestions: [
        advice`To work on the remote, use ${cmd`--cluster ${name}`} instead`,
        'If you mean a Docker context, also pass --connect or --cluster',
      ],
      details: { remote: name },
    });
  }

  /** Returns the command's target, or the first one if it has two. */
  async first(): Promise<Target> {
    return this.#options.context.shell?.target.resolved ?? this.#first.get(() => this.#resolveFirst());
  }

  async #resolveFirst(): Promise<Target> {
    if (!this.#firstSelection.logsIn) await this.selectEnsembleOfConnect();
    return this.#resolve(this.#firstSelection);
  }

  /**
   * Lets ZKD_CONNECT select the managed ensemble whose address it is, unless a flag says how to reach its servers.
   * Rejects with `usage` if ZKD_CLUSTER names another ensemble.
   */
  async selectEnsembleOfConnect({ isRestore = false } = {}): Promise<void> {
    const selection = this.#firstSelection;
    const { cluster, access, side } = selection;
    const connect = connectOfVariable(selection);
    if (!connect) return;
    const { confirmVariables, findEnsembleAt, otherServersError } = await import('./connect-variable.js');
    // Behind a tunnel, the same addresses belong to other servers.
    if (cluster !== undefined && parseRoute(access, side)) throw otherServersError(cluster, connect);
    if (cluster !== undefined) await confirmVariables({ cluster, connect, isRestore }, this.context);
    if (hasAccessFlags(selection)) return;
    const name = cluster ?? (await findEnsembleAt(connect, this.context));
    if (name !== undefined) this.selectEnsemble(name);
  }

  /** Returns the target that a flag such as `--to-connect` selects, or undefined if none is set. */
  async second(): Promise<Target | undefined> {
    const selection = this.#secondSelection;
    if (selection) return this.#second.get(() => this.#resolve(selection));
    const { flags, invocation } = this.#options;
    const strayFlag =
      flags['to-auth-file'] === undefined ? OTHER_SIDE_FLAGS.find(invocation.isExplicit) : 'to-auth-file';
    if (strayFlag === undefined) return undefined;
    throw new ZkdError('usage', `--${strayFlag} requires --to-connect, --to-cluster, --to-docker or --to-kube`);
  }

  async #resolve(selection: Selection): Promise<Target> {
    const { output } = this.#options;
    const target = await resolveTarget(selection, this.#contextOf(selection.side));
    if (target.kind === 'ensemble') this.checkEnsembleName(target.cluster);
    const ensemble = equivalentEnsembleOf(target);
    if (ensemble !== undefined) this.#recordEnsemble(ensemble, selection);
    else if (target.kind === 'addresses') output.suggestions.imply(`${target.side}cluster`, target.confirmedCluster);
    // A suggested change must not follow a later switch of the current context.
    const kubeContext = target.kind === 'addresses' && target.route?.kind === 'kube' && target.route.workload.context;
    if (kubeContext) output.suggestions.useDefault(`${target.side}kube-context`, kubeContext);
    // A suggestion or a runbook may be run in another folder, where "." is another project.
    if (dependsOnFolder(selection.docker) && target.route?.kind === 'docker')
      output.suggestions.replace(`${target.side}docker`, target.route.found.name);
    // A line of the shell cannot name the second side.
    if (target.side === SECOND_SIDE) output.suggestions.isForShell = false;
    this.#nameTarget(target);
    return target;
  }

  #nameTarget(target: Target): void {
    const { output, invocation } = this.#options;
    output.targetName = describeTarget(target);
    const isOnEngine =
      equivalentEnsembleOf(target) !== undefined || target.route?.kind === 'docker' || usesRegistry(invocation.topic);
    const namesEngine = target.kind === 'remote' && target.remote.docker !== undefined;
    output.isTargetOnEngine = isOnEngine && !namesEngine;
  }

  /** Records the selected ensemble, so that suggested commands select it too, whatever the variables contain. */
  #recordEnsemble(name: string, { side, argument, cluster }: Selection): void {
    const { suggestions } = this.#options.output;
    suggestions.imply(`${side}connect`, undefined);
    // A command without --connect ignores ZKD_CONNECT, but a command that it suggests may not.
    const isDefault = (argument ?? cluster) === undefined && !this.context.env['ZKD_CONNECT'];
    if (isDefault) suggestions.useDefault(`${side}cluster`, name);
    else suggestions.imply(`${side}cluster`, name);
  }

  async #promptForEnsemble(names: readonly string[]): Promise<string> {
    const { promptChoice } = await import('../terminal/prompt.js');
    const name = await promptChoice('Which ensemble?', names);
    this.#options.output.suggestions.imply('cluster', name);
    return name;
  }

  /** Returns the target of a command that manages an ensemble. `argument` is its NAME argument. */
  async ensemble(argument: string | undefined, requiresExplicitName: boolean): Promise<string> {
    const name = await chooseEnsemble({ ...this.#firstSelection, argument }, this.context, requiresExplicitName);
    this.useEnsemble(name, { argument });
    return name;
  }

  /** Makes this ensemble the command's target. Throws `usage` if the name belongs to a remote. */
  useEnsemble(name: string, { argument }: Pick<Selection, 'argument'> = { argument: name }): void {
    this.checkEnsembleName(name);
    this.#recordEnsemble(name, { ...this.#firstSelection, argument });
    this.#options.output.targetName = `ensemble "${name}"`;
  }

  /** Throws `usage` if this name, which has to be that of an ensemble on the engine, belongs to a remote. */
  checkEnsembleName(name: string): void {
    rejectRemote(name, this.context.env);
    this.#ensembleName = name;
  }

  /**
   * Adapts the selection to a command whose container connects to ZooKeeper by itself. Only the name identifies the
   * ensemble's network, so without a `network`, both variables must select that ensemble. Call this before `first`.
   */
  async selectForContainer(network: string | undefined): Promise<void> {
    const selection = this.#firstSelection;
    const { side, access, remote, cluster, docker } = selection;
    const flag = findDiscoveryFlag({ ...access, docker });
    if (flag !== undefined || parseRoute(access, side)) {
      const way = flag === undefined ? 'a tunnel' : `--${flag}`;
      const reason = 'its container connects to ZooKeeper by itself';
      const source = remote?.docker ? ` of remote "${remote.name}"` : '';
      const message = `"zkd ${this.#options.invocation.command}" cannot use ${way}${source}, because ${reason}`;
      const suggestions =
        docker === undefined ? [] : ['Select the servers with --connect HOST:PORT and --network NAME'];
      throw new ZkdError('usage', message, { suggestions });
    }
    const connect = connectOfVariable(selection);
    if (cluster === undefined || !connect || network !== undefined) return;
    const { chrootError } = await import('./connect-variable.js');
    if (connect.chroot !== null) throw chrootError(cluster, connect.chroot);
    await this.selectNamedEnsemble(cluster, connect);
  }

  /** Selects the ensemble in ZKD_CLUSTER by its name. Rejects with `usage` if ZKD_CONNECT selects other servers. */
  async selectNamedEnsemble(cluster: string, connect: ConnectTarget): Promise<void> {
    const { confirmVariables } = await import('./connect-variable.js');
    await confirmVariables({ cluster, connect }, this.context);
    this.selectEnsemble(cluster);
  }

  /** Selects an ensemble as `--cluster` would. Call this before `first`. */
  selectEnsemble(name: string): void {
    this.#firstSelection = withClusterFlag({ ...this.#firstSelection, connect: undefined, chroot: null }, name);
    this.#recordEnsemble(name, this.#firstSelection);
  }

  /** Selects containers as `--docker` would. Call this before `first`. */
  selectContainers(docker: string): void {
    const { isExplicit: wasExplicit, ...selection } = this.#firstSelection;
    const isExplicit = (flag: string): boolean => (TARGET_FLAGS.includes(flag) ? flag === 'docker' : wasExplicit(flag));
    this.#firstSelection = { ...selection, docker, cluster: undefined, connect: undefined, isExplicit };
    const { suggestions } = this.#options.output;
    suggestions.imply('connect', undefined);
    suggestions.imply('docker', docker);
  }

  /** Creates a connection. The servers are looked up each time, because the members or ports may have changed. */
  async connect(target: Target, options: ConnectionOptions = {}): Promise<Connection> {
    const { timeoutMs, sessionTimeoutMs, mayBeReadOnly } = options;
    const access = await readTargetAccess(target, options, this.#contextOf(target.side));
    const { context, flags, interruption, invocation } = this.#options;
    const timeout = flags['timeout'] as number | undefined;
    const isTimeoutExplicit = invocation.isSet('timeout');
    const accessOptions = { configFile: target.serverConfig, timeoutMs: timeout, isTimeoutExplicit, interruption };
    return new Connection({ ...access, accessOptions, timeoutMs, sessionTimeoutMs, mayBeReadOnly }, context);
  }

  /** Returns the error of a failed connection with what the engine knows, if the user has named an ensemble. */
  async explainOutage(error: unknown, target: Target): Promise<unknown> {
    const advised = target.kind === 'ensemble' ? withManagedFipsAdvice(error, target.cluster) : error;
    if (!(advised instanceof ZkdError) || advised.code !== 'zookeeper-unavailable') return advised;
    const { explainStopped } = await import('./stopped-ensemble.js');
    const explaining = explainStopped(advised, target, this.#contextOf(target.side));
    return explaining.catch(ignoreError('The engine is not needed to report an outage', { fallback: advised }));
  }

  /** Returns the error with what is known about the remotes. */
  explain(error: ZkdError): ZkdError {
    const sides = { first: this.#firstSelection.remote, second: this.#secondSelection?.remote };
    const explained = explainRemoteCredentials(error, { ...sides, hasSecondSide: this.hasSecondSide });
    if (this.#ensembleName === undefined) return explained;
    return suggestSimilarRemote(explained, this.#ensembleName, this.context.env);
  }

  close(): Promise<void> {
    this.#end.abort(COMMAND_ENDED);
    return this.#tunnels.close();
  }
}
