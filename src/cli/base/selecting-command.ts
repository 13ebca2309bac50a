/**
 * Selects the ensemble of a command that connects to ZooKeeper: by flags, by variables, or because only one ensemble
 * exists. It also records the ensemble's name for messages, and checks that ZKD_CONNECT and ZKD_CLUSTER agree.
 */
import type { AddressOwner } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import { formatServer, sharesServer, type ConnectTarget } from '../../zookeeper/index.js';
import { findOwners, variableConflictError } from '../target/ensemble-variables.js';
import { RemoteCommand } from './remote-command.js';
import { engineChoice, engineFlags, type EngineFlagValues } from '../flags/engine.js';
import { sessionFlags, type SessionFlagValues } from '../flags/session.js';
import { promptChoice } from '../terminal/prompt.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { RemoteFlagValues } from '../flags/remote.js';
import { parseVia } from '../flags/via.js';
import { listRemoteNames } from '../hints/remotes.js';

export type Flags = SessionFlagValues &
  RemoteFlagValues &
  EngineFlagValues & { readonly 'read-only'?: boolean; readonly 'super-user'?: boolean };

/**
 * The flags that select one ensemble of a command, which is called a "side". Only commands between two ensembles, such
 * as `znode cp`, have a second side.
 */
export interface TargetSelection {
  readonly connect: ConnectTarget | undefined;
  readonly cluster: string | undefined;
  /** The names of the two flags, without dashes. */
  readonly names: readonly [connect: string, cluster: string];
}

export const firstSide = ({ connect, cluster }: Flags): TargetSelection => ({
  connect,
  cluster,
  names: ['connect', 'cluster'],
});

/** Whether the servers cannot be an ensemble on the engine, even if one has the same addresses. */
const isElsewhere = (flags: Flags): boolean => flags.remote !== undefined || parseVia(flags) !== undefined;

export abstract class SelectingCommand<Result extends object> extends RemoteCommand<Result> {
  static override baseFlags = { ...RemoteCommand.baseFlags, ...sessionFlags, ...engineFlags };

  protected hasOtherSide = false;
  /** The results of {@link #compareVariables}, keyed by flag name: `connect` or `to-connect`. */
  readonly #comparisons = new Map<string, Promise<boolean>>();
  /** The names of the selected ensembles, keyed by flag name: `cluster` or `to-cluster`. */
  readonly #chosenClusters = new Map<string, string>();

  /**
   * Resolves `selection`, and records the name of its target for messages. Returns the ensemble's name, or undefined if
   * a connection string is used.
   */
  protected async selectTarget(flags: Flags, selection: TargetSelection): Promise<string | undefined> {
    const name = await this.#clusterOf(flags, selection);
    const description = name === undefined ? await this.#describeServers(flags, selection) : `ensemble "${name}"`;
    this.#nameSide(selection, description);
    return name;
  }

  /** Returns the ensemble that was chosen for `selection`, or undefined if it was not selected by name. */
  protected chosenCluster({ names }: TargetSelection): string | undefined {
    return this.#chosenClusters.get(names[1]);
  }

  async #describeServers(flags: Flags, { connect, cluster, names }: TargetSelection): Promise<string> {
    const remote = names[0] === 'connect' ? flags.remote : flags['to-remote'];
    if (remote) return `remote "${remote.name}"`;
    const { servers, chroot } = connect as ConnectTarget;
    const isOwn = chroot === null && (await this.#comparisons.get(names[0])) === true;
    return isOwn ? `ensemble "${cluster}"` : `${servers.map(formatServer).join()}${chroot ?? ''}`;
  }

  /**
   * Records the target's name for messages. A command between two ensembles changes the second one, so that ensemble is
   * its target.
   */
  #nameSide({ names }: TargetSelection, name: string): void {
    this.hasOtherSide ||= names[0] === 'to-connect';
    if (this.hasOtherSide) this.output.suggestions.isForShell = false;
    if (names[0] === 'to-connect' || !this.hasOtherSide) this.output.targetName = name;
  }

  /**
   * Checks that the variables for the connection string and for the ensemble name select the same ensemble. Returns
   * whether the addresses are known to belong to `cluster`.
   */
  async #compareVariables(
    flags: Flags,
    { servers, chroot }: ConnectTarget,
    cluster: string,
    { names }: TargetSelection,
  ): Promise<boolean> {
    const owners = await this.ownersOf(flags, servers);
    const otherOwner = owners.find(({ name }) => name !== cluster);
    if (!otherOwner) return owners.length > 0;
    const conflict = variableConflictError({ owner: otherOwner.name, cluster, chroot, flags: names });
    if (this.isChanging) throw conflict;
    this.output.printWarning(`${conflict.message}. This command reads "${otherOwner.name}"`);
    return false;
  }

  /** Returns the ensembles on the engine that have one of these servers. */
  protected async ownersOf(flags: Flags, servers: ConnectTarget['servers']): Promise<AddressOwner[]> {
    if (isElsewhere(flags)) return [];
    return findOwners(servers, engineChoice(flags, this.invocation.isExplicit), this.context);
  }

  /**
   * Returns the flags, but drops a connection string that came from ZKD_CONNECT if an ensemble is also named. This is
   * for commands that need the ensemble's network: `cluster env` sets both ZKD_CONNECT and ZKD_CLUSTER, but only
   * ZKD_CLUSTER identifies the network.
   */
  protected async preferClusterForNetwork<Values extends Flags & { readonly network?: string | undefined }>(
    flags: Values,
  ): Promise<Values> {
    const { cluster, connect, network } = flags;
    if (cluster === undefined || network !== undefined || this.isExplicit('connect')) return flags;
    const owners = connect && !this.isExplicit('cluster') ? await this.ownersOf(flags, connect.servers) : [];
    const otherOwner = owners.find(({ name }) => name !== cluster);
    if (otherOwner)
      this.output.printWarning(
        `This command uses ZKD_CLUSTER, which is "${cluster}", but most other commands use ZKD_CONNECT, which points to "${otherOwner.name}"`,
      );
    return { ...flags, connect: undefined };
  }

  /**
   * Works like {@link selectedCluster}, but also returns the ensemble in ZKD_CLUSTER if the connection string points to
   * that ensemble. This is the case after `cluster env`.
   */
  protected async findOwnCluster(flags: Flags): Promise<string | undefined> {
    const { cluster, connect } = flags;
    const selected = await this.selectedCluster(flags);
    if (selected !== undefined || cluster === undefined || connect?.chroot !== null) return selected;
    const { readAccess } = await import('../../cluster/index.js');
    const access = await this.engine(flags)
      .then((engine) => readAccess(engine, cluster))
      .catch(ignoreError('The connection string works without the ensemble'));
    return access && sharesServer(access.servers, connect.servers) ? cluster : undefined;
  }

  /** Returns the ensemble that the flags select by name or by address, or undefined if it is not on this engine. */
  protected async identifyCluster(flags: Flags): Promise<string | undefined> {
    const selected = await this.selectedCluster(flags);
    if (selected !== undefined || !flags.connect || isElsewhere(flags)) return selected;
    const { findAddressOwners } = await import('../../cluster/index.js');
    const owners = await findAddressOwners(await this.engine(flags), flags.connect.servers);
    return owners.length === 1 ? owners[0]?.name : undefined;
  }

  /** Returns the ensemble that the flags select by name, or undefined if they select a connection string. */
  protected async selectedCluster(flags: Flags): Promise<string | undefined> {
    return this.#clusterOf(flags, firstSide(flags));
  }

  /**
   * Returns the name of the ensemble that `selection` selects, or undefined if it selects a connection string. A flag
   * overrides a variable. If both variables are set, the connection string wins, because it also works without an
   * engine.
   */
  async #clusterOf(flags: Flags, selection: TargetSelection): Promise<string | undefined> {
    const { connect, cluster } = selection;
    const [connectFlag, clusterFlag] = selection.names;
    const isConnectExplicit = this.isExplicit(connectFlag);
    const isClusterExplicit = this.isExplicit(clusterFlag);
    if (isConnectExplicit && isClusterExplicit) {
      throw new ZkdError('usage', `--${connectFlag} cannot be used with --${clusterFlag}`);
    }
    if (connect !== undefined && !isClusterExplicit) {
      if (cluster !== undefined && !isConnectExplicit && !this.#comparisons.has(connectFlag))
        this.#comparisons.set(connectFlag, this.#compareVariables(flags, connect, cluster, selection));
      await this.#comparisons.get(connectFlag);
      return undefined;
    }
    // Remember the choice, so that the user is not prompted again when the session is reopened.
    const name = this.#chosenClusters.get(clusterFlag) ?? (await this.#chooseCluster(flags, selection));
    this.rejectRemote(name);
    this.#chosenClusters.set(clusterFlag, name);
    this.output.suggestions.imply(clusterFlag, name);
    return name;
  }

  /** Returns the named ensemble, or else the only one, or else the one that the user picks at a prompt. */
  async #chooseCluster(flags: Flags, { cluster, names: [connectFlag, clusterFlag] }: TargetSelection): Promise<string> {
    const { selectCluster } = await import('../../cluster/index.js');
    try {
      return await selectCluster(() => this.engine(flags), {
        argument: undefined,
        flag: cluster,
        isFlagExplicit: this.isExplicit(clusterFlag),
        prompt: this.output.terminal.interactive ? (names) => promptChoice('Which ensemble?', names) : undefined,
        requiresExplicitName: false,
      });
    } catch (error) {
      if (cluster !== undefined || !(error instanceof ZkdError) || error.code === 'interrupted') throw error;
      // No ensemble was named or found, so the user's ZooKeeper may run elsewhere.
      const remotes = listRemoteNames(this.context.env).map((name) => `--${clusterFlag} ${name}`);
      throw error.suggesting([...remotes, ...error.suggestions, `--${connectFlag} HOST:PORT`]);
    }
  }
}
