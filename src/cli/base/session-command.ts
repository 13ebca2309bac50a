/**
 * The base class of commands that talk to ZooKeeper. It selects the ensemble, and opens a session that is always closed
 * at the end. With only a connection string it opens no container engine, and does not load the modules for it.
 */
import {
  Connection,
  OpenSessions,
  parseCredentials,
  readCredentials,
  type Access,
  type Connected,
  type Credentials,
  type InsightOptions,
} from '../../connection/index.js';
import type { AddressOwner } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { hasCode, messageOf, ZkdError } from '../../errors.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import type { Inquiry } from '../../sessions/index.js';
import {
  formatServer,
  requiresTls,
  sharesServer,
  withManagedFipsAdvice,
  type ConnectTarget,
  type TlsOptions,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { ambiguousEphemeral, findOwners, variableConflict } from '../ensemble-variables.js';
import { OTHER_SIDE_FLAGS } from '../flags/target.js';
import { ZkdCommand } from './base-command.js';
import { engineChoice, engineFlags, type EngineFlagValues } from '../flags/engine.js';
import {
  adminUrlsOf,
  ofOtherSide,
  sessionFlags,
  type OtherSideFlagValues,
  type SessionFlagValues,
} from '../flags/session.js';
import { hasTls, readTls } from '../flags/tls.js';
import { askChoice } from '../terminal/prompt.js';

type Flags = SessionFlagValues & EngineFlagValues & { readonly 'read-only'?: boolean };

interface Named {
  readonly connect: ConnectTarget | undefined;
  readonly cluster: string | undefined;
  /** Names of the two flags, without dashes. */
  readonly names: readonly [connect: string, cluster: string];
}

const firstSide = ({ connect, cluster }: Flags): Named => ({ connect, cluster, names: ['connect', 'cluster'] });

export abstract class SessionCommand<Result extends object> extends ZkdCommand<Result> {
  static override baseFlags = { ...ZkdCommand.baseFlags, ...sessionFlags, ...engineFlags };

  protected readonly sessions = new OpenSessions();
  #isEngineAway = false;
  #hasOtherSide = false;
  /** The results of {@link #compareVariables}, by the flag of the connection string. */
  readonly #comparisons = new Map<string, Promise<boolean>>();
  /** Names of the selected ensembles, by the flag that selects them. */
  readonly #chosen = new Map<string, string>();
  /**
   * Leaves sessions and their ephemeral nodes to expire at the servers, and ends the process together with the command.
   */
  protected leavesSessions = false;

  /**
   * Calls `work` with a session of the ensemble that the flags select. SIGINT and SIGTERM end the wait for it and close
   * the session.
   */
  protected async inSession<T>(
    flags: Flags,
    work: (session: ZooKeeperSession, signal: AbortSignal, connection: Connection) => Promise<T>,
  ): Promise<T> {
    const signal = this.interruption();
    const whole = async (): Promise<T> => {
      const { session, connection } = await this.connect(flags);
      return work(session, signal, connection).catch(async (error: unknown) => {
        throw await connection.explain(error, session);
      });
    };
    return unlessAborted(whole(), signal);
  }

  /** The same for a look at who is connected. What cannot be read ends the command with `partial`. */
  protected inquire<T>(flags: Flags, work: (inquiry: Inquiry) => Promise<T>): Promise<T> {
    return this.inSession(flags, (session, _, connection) => work(this.inquiry(flags, { session, connection })));
  }

  protected inquiry(flags: Flags, connected: Connected): Inquiry {
    const insight = this.insight(flags, 'cannot tell which containers they are');
    return { ...connected, ...insight, signal: this.interruption(), onPartial: () => this.endWith('partial') };
  }

  /** Each of its warnings is printed once. `missing`: see {@link askEngine}. */
  protected insight(flags: Flags, missing: string): InsightOptions {
    const said = new Set<string>();
    return {
      adminUrls: adminUrlsOf(flags),
      caution: (text) => {
        if (!said.has(text)) this.caution(text);
        said.add(text);
      },
      askEngine: (ask) => this.askEngine(flags, missing, ask),
    };
  }

  /** For what only adds to a result. Undefined if no engine answers: the user then learns once what is `missing`. */
  protected async askEngine<T>(
    flags: EngineFlagValues,
    missing: string,
    ask: (engine: Engine) => Promise<T>,
  ): Promise<T | undefined> {
    try {
      const answer = await ask(await this.engine(flags));
      this.#isEngineAway = false;
      return answer;
    } catch (error) {
      if (!hasCode(error, 'engine-unavailable')) throw error;
      if (!this.#isEngineAway) this.caution(`${missing}: ${messageOf(error)}`);
      this.#isEngineAway = true;
      return undefined;
    }
  }

  protected async session(flags: Flags): Promise<ZooKeeperSession> {
    return (await this.connect(flags)).session;
  }

  /** Opens a session with the ensemble that the flags select. It is closed at the end of the command. */
  protected async connect(flags: Flags, further: Credentials = []): Promise<Connected> {
    if (this.isFromSharedVariable('ephemeral')) await this.#rejectEnsembleVariable(flags);
    return this.#open(flags, firstSide(flags), [...(await this.#credentials(flags)), ...further]);
  }

  /** The way to that ensemble, for commands that also work without a session. */
  protected async connection(flags: Flags): Promise<Connection> {
    return this.#connection(flags, firstSide(flags), await this.#credentials(flags), false);
  }

  async #credentials({ 'auth-file': file }: Flags): Promise<Credentials> {
    return file === undefined
      ? parseCredentials(this.context.env['ZKD_AUTH'] ?? '', 'ZKD_AUTH')
      : readCredentials(file);
  }

  /** Opens sessions for work that outlasts outages. Once it has begun, each new cause of a failure is named. */
  protected sessionsThroughOutages(flags: Flags): () => Promise<ZooKeeperSession> {
    let hasBegun = false;
    let reported: string | undefined;
    return async () => {
      try {
        const session = await this.session(flags);
        [hasBegun, reported] = [true, undefined];
        return session;
      } catch (error) {
        const cause = messageOf(error);
        if (hasBegun && cause !== reported && !this.interruption().aborted) this.#tellOutage((reported = cause));
        throw error;
      }
    };
  }

  #tellOutage(cause: string): void {
    this.caution(`${cause}; trying again`);
  }

  /** Opens a session with the ensemble of the second path; undefined if both paths are in the same ensemble. */
  protected async connectOtherSide(flags: Flags & OtherSideFlagValues): Promise<Connected | undefined> {
    const { 'to-connect': connect, 'to-cluster': cluster, 'to-auth-file': authFile } = flags;
    if (connect === undefined && cluster === undefined) {
      const loose = authFile === undefined ? OTHER_SIDE_FLAGS.find((name) => this.isTyped(name)) : 'to-auth-file';
      if (loose === undefined) return undefined;
      throw new ZkdError('usage', `--${loose} is for another ZooKeeper: name it with --to-connect or --to-cluster`);
    }
    const auth = authFile === undefined ? [] : await readCredentials(authFile);
    try {
      return await this.#open(flags, { connect, cluster, names: ['to-connect', 'to-cluster'] }, auth);
    } catch (error) {
      throw error instanceof ZkdError ? ofOtherSide(error) : error;
    }
  }

  /** Checks that two variables agree about the ensemble. Returns whether the addresses are known to belong to it. */
  async #compareVariables(
    flags: Flags,
    { servers, chroot }: ConnectTarget,
    cluster: string,
    { names }: Named,
  ): Promise<boolean> {
    const owners = await this.#ownersOf(flags, servers);
    const other = owners.find(({ name }) => name !== cluster);
    if (!other) return owners.length > 0;
    const conflict = variableConflict({ owner: other.name, cluster, chroot, flags: names });
    if (this.isChanging) throw conflict;
    this.caution(`${conflict.message}. This command reads "${other.name}"`);
    return false;
  }

  #ownersOf(flags: Flags, servers: ConnectTarget['servers']): Promise<AddressOwner[]> {
    return findOwners(servers, engineChoice(flags, this.argv), this.context);
  }

  /** On an ephemeral ensemble, ZKD_EPHEMERAL was most likely set for `cluster up`. */
  async #rejectEnsembleVariable(flags: Flags): Promise<void> {
    const { servers } = await this.connection(flags);
    const ephemeral = (await this.#ownersOf(flags, servers)).find(({ isEphemeral }) => isEphemeral);
    if (ephemeral) throw ambiguousEphemeral(ephemeral.name);
  }

  /** A command between two ensembles changes the second one. */
  #nameSide({ names }: Named, name: string): void {
    this.#hasOtherSide ||= names[0] === 'to-connect';
    if (names[0] === 'to-connect' || !this.#hasOtherSide) this.nameTarget(name);
  }

  /** Finds the servers again each time: an ensemble may have got other members or ports. */
  async #connection(flags: Flags, named: Named, auth: Credentials, needsTls: boolean): Promise<Connection> {
    const access: Access = {
      ...(await this.#servers(flags, named, needsTls)),
      ...(auth.length > 0 && { auth }),
      ...(flags['read-only'] && { mayBeReadOnly: true }),
      sessionTimeoutMs: flags['session-timeout'],
      timeoutMs: flags.timeout,
    };
    return new Connection(access, this.context);
  }

  async #open(flags: Flags, named: Named, auth: Credentials, needsTls = false): Promise<Connected> {
    const connection = await this.#connection(flags, named, auth, needsTls);
    try {
      const connected = await this.sessions.open(connection, {
        signal: this.interruption(),
        onOutage: (cause) => this.#tellOutage(cause),
      });
      if (connected.session.isReadOnly) this.caution('no server has a quorum: the data may be old');
      return connected;
    } catch (error) {
      // The ensemble may have been converted since the variables were set.
      if (!needsTls && named.cluster !== undefined && requiresTls(error)) return this.#open(flags, named, auth, true);
      const cluster = this.#chosen.get(named.names[1]);
      throw cluster === undefined ? error : withManagedFipsAdvice(error, cluster);
    }
  }

  /** The first side's files also serve a second one that is given by its addresses, unless it has flags of its own. */
  async #readTls(flags: Flags & OtherSideFlagValues, { names, connect }: Named): Promise<TlsOptions | undefined> {
    const isApart = names[0] === 'to-connect' && (flags['to-plain'] === true || hasTls(flags, 'to-tls') || !connect);
    return readTls(flags, this.context.env, isApart ? 'to-tls' : 'tls');
  }

  async #servers(flags: Flags, named: Named, needsTls: boolean): Promise<Access> {
    const accessOf = async (name: string): Promise<Access> =>
      (await import('../../cluster/index.js')).readAccess(await this.engine(flags), name, () =>
        this.#readTls(flags, named),
      );
    const name = await this.#clusterOf(flags, named);
    if (name !== undefined) {
      this.#nameSide(named, `ensemble "${name}"`);
      return accessOf(name);
    }
    const { servers, chroot } = named.connect as ConnectTarget;
    const isOwn = chroot === null && (await this.#comparisons.get(named.names[0])) === true;
    this.#nameSide(named, isOwn ? `ensemble "${named.cluster}"` : `${servers.map(formatServer).join()}${chroot ?? ''}`);
    let tls = await this.#readTls(flags, named);
    // `cluster env` sets both variables. The ensemble's keys are only for its own addresses.
    if (!tls && named.cluster !== undefined && (needsTls || this.context.env['ZKD_TLS_CLUSTER'] === named.cluster)) {
      const own = await accessOf(named.cluster).catch(() => undefined);
      if (own && sharesServer(own.servers, servers)) tls = own.tls;
    }
    return { servers, ...(chroot !== null && { chroot }), ...(tls && { tls }) };
  }

  /**
   * For commands that need the network of an ensemble. `cluster env` sets both ZKD_CONNECT and ZKD_CLUSTER, but only
   * ZKD_CLUSTER identifies the network.
   */
  protected async onNetwork<Values extends Flags & { readonly network?: string | undefined }>(
    flags: Values,
  ): Promise<Values> {
    const { cluster, connect, network } = flags;
    if (cluster === undefined || network !== undefined || this.isTyped('connect')) return flags;
    const owners = connect && !this.isTyped('cluster') ? await this.#ownersOf(flags, connect.servers) : [];
    const other = owners.find(({ name }) => name !== cluster);
    if (other)
      this.caution(
        `this command uses ZKD_CLUSTER, which names "${cluster}", but most others use ZKD_CONNECT, which leads to "${other.name}"`,
      );
    return { ...flags, connect: undefined };
  }

  /** The same as {@link clusterMeant}, but also after `cluster env`, whose connection string is the ensemble's. */
  protected async ownCluster(flags: Flags): Promise<string | undefined> {
    const { cluster, connect } = flags;
    const meant = await this.clusterMeant(flags);
    if (meant !== undefined || cluster === undefined || connect?.chroot !== null) return meant;
    const { readAccess } = await import('../../cluster/index.js');
    const own = await this.engine(flags)
      .then((engine) => readAccess(engine, cluster))
      .catch(() => undefined);
    return own && sharesServer(own.servers, connect.servers) ? cluster : undefined;
  }

  /** The name of the ensemble that the flags select, or undefined if they give a connection string. */
  protected async clusterMeant(flags: Flags): Promise<string | undefined> {
    return this.#clusterOf(flags, firstSide(flags));
  }

  /**
   * A flag overrides a variable. If both variables are set, the connection string wins, because it also works without
   * an engine: then this returns undefined.
   */
  async #clusterOf(flags: Flags, named: Named): Promise<string | undefined> {
    const { connect, cluster, names } = named;
    const [isConnectTyped, isClusterTyped] = [this.isTyped(names[0]), this.isTyped(names[1])];
    if (isConnectTyped && isClusterTyped) {
      throw new ZkdError('usage', `Two ensembles are named: give --${names[0]} or --${names[1]}, not both`);
    }
    if (connect !== undefined && !isClusterTyped) {
      if (cluster !== undefined && !isConnectTyped && !this.#comparisons.has(names[0]))
        this.#comparisons.set(names[0], this.#compareVariables(flags, connect, cluster, named));
      await this.#comparisons.get(names[0]);
      return undefined;
    }
    const { selectCluster } = await import('../../cluster/index.js');
    // Remember the answer, so that the user is not asked again when the session is reopened.
    const name =
      this.#chosen.get(names[1]) ??
      (await selectCluster(() => this.engine(flags), {
        argument: undefined,
        flag: cluster,
        isFlagTyped: isClusterTyped,
        ask: this.terminal.interactive ? (all) => askChoice('Which ensemble?', all) : undefined,
        mustBeSaid: false,
      }).catch((error: unknown) => {
        if (cluster !== undefined || !(error instanceof ZkdError) || error.code === 'interrupted') throw error;
        // None was named and none was found: it may run elsewhere.
        throw error.suggesting([...error.suggestions, `--${names[0]} HOST:PORT`]);
      }));
    this.#chosen.set(names[1], name);
    this.implyTarget(names[1], name);
    return name;
  }

  override async finally(): Promise<void> {
    // After an interruption, do not wait for the end of stdin.
    this.context.stdin.unref?.();
    // Closing a session would end it, and an open client would keep the process alive, so exit explicitly.
    if (this.leavesSessions) {
      await super.finally();
      process.exit();
    }
    await this.sessions.close();
    await super.finally();
  }
}
