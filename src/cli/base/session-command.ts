/**
 * The base class of commands that connect to ZooKeeper. It opens a session, and always closes it when the command ends.
 * If only a connection string is given, the command neither connects to a container engine nor loads the engine's
 * modules.
 */
import {
  Connection,
  OpenSessions,
  parseCredentials,
  readCredentials,
  type Access,
  type ConnectedSession,
  type Credentials,
  type InspectorOptions,
} from '../../connection/index.js';
import type { Engine } from '../../engine/index.js';
import { hasCode, messageOf, ZkdError } from '../../errors.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import type { LookupContext } from '../../sessions/index.js';
import { requiresTls, withManagedFipsAdvice, type ZooKeeperSession } from '../../zookeeper/index.js';
import { ambiguousEphemeralError } from '../target/ensemble-variables.js';
import { explainDenial, findDenial, SHELL_AS_SUPER_USER, USE_SUPER_USER } from '../target/explain-denial.js';
import { OTHER_SIDE_FLAGS } from '../output/target-flags.js';
import type { EngineFlagValues } from '../flags/engine.js';
import { adminUrlsOf, rewordForOtherSide, type OtherSideFlagValues } from '../flags/session.js';
import type { ShellContext } from '../shell/shell-context.js';
import { AccessingCommand } from './accessing-command.js';
import { firstSide, type Flags, type TargetSelection } from './selecting-command.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { parseVia } from '../flags/via.js';

export abstract class SessionCommand<Result extends object> extends AccessingCommand<Result> {
  protected readonly sessions = new OpenSessions();
  #isEngineUnavailable = false;
  /** The latest session with the command's ensemble, or with the first ensemble if the command uses two. */
  #firstSide: (ConnectedSession & { readonly flags: Flags }) | undefined;
  /**
   * Whether to exit the process at the end of the command without closing the sessions. The sessions and their
   * ephemeral nodes then remain until the servers expire the sessions.
   */
  protected keepsSessionsOpen = false;

  /**
   * Calls `work` with a session to the ensemble that the flags select. On SIGINT or SIGTERM, the command stops waiting
   * for `work` and closes the session.
   */
  protected async inSession<T>(
    flags: Flags,
    work: (session: ZooKeeperSession, signal: AbortSignal, connection: Connection) => Promise<T>,
  ): Promise<T> {
    const signal = this.interruption();
    const connectAndWork = async (): Promise<T> => {
      const { session, connection } = await this.connect(flags);
      return work(session, signal, connection).catch(async (error: unknown) => {
        throw await connection.explain(error, session);
      });
    };
    return unlessAborted(connectAndWork(), signal);
  }

  /**
   * Calls `work` with the context for identifying the connected clients. If some data cannot be read, the exit code
   * becomes `partial`.
   */
  protected withLookup<T>(flags: Flags, work: (lookup: LookupContext) => Promise<T>): Promise<T> {
    return this.inSession(flags, (session, _, connection) => work(this.lookupContext(flags, { session, connection })));
  }

  protected lookupContext(flags: Flags, connected: ConnectedSession): LookupContext {
    const inspectorOptions = this.inspectorOptions(flags, "Cannot identify the clients' containers");
    return {
      ...connected,
      ...inspectorOptions,
      signal: this.interruption(),
      onPartial: () => this.setExitCode('partial'),
    };
  }

  /** Returns options that print each warning once. For `consequence`, see {@link queryEngine}. */
  protected inspectorOptions(flags: Flags, consequence: string): InspectorOptions {
    const reported = new Set<string>();
    return {
      adminUrls: adminUrlsOf(flags),
      warn: (text) => {
        if (!reported.has(text)) this.output.printWarning(text);
        reported.add(text);
      },
      // Behind a tunnel, the addresses of servers and clients say nothing about the containers of this engine.
      queryEngine: async (query) => (parseVia(flags) ? undefined : this.queryEngine(flags, consequence, query)),
    };
  }

  /**
   * Queries the engine for optional information. If the engine is unavailable, returns undefined and prints one warning
   * that starts with `consequence`.
   */
  protected async queryEngine<T>(
    flags: EngineFlagValues,
    consequence: string,
    query: (engine: Engine) => Promise<T>,
  ): Promise<T | undefined> {
    try {
      const result = await query(await this.engine(flags));
      this.#isEngineUnavailable = false;
      return result;
    } catch (error) {
      if (!hasCode(error, 'engine-unavailable')) throw error;
      if (!this.#isEngineUnavailable) this.output.printWarning(`${consequence}: ${messageOf(error)}`);
      this.#isEngineUnavailable = true;
      return undefined;
    }
  }

  protected async session(flags: Flags): Promise<ZooKeeperSession> {
    return (await this.connect(flags)).session;
  }

  /** Opens a session with the ensemble that the flags select. It is closed at the end of the command. */
  protected async connect(flags: Flags): Promise<ConnectedSession> {
    if (this.isFromSharedVariable('ephemeral')) await this.#rejectEnsembleVariable(flags);
    const { shell } = this.context;
    // `znode restore` works as the super user even if the shell does not.
    const canBorrow = shell !== undefined && (!flags['super-user'] || shell.target.flags['super-user'] === true);
    const connected = canBorrow
      ? await this.#borrow(shell)
      : await this.#open(flags, firstSide(flags), await this.#credentials(flags));
    this.#firstSide = { ...connected, flags };
    return connected;
  }

  async #borrow(shell: ShellContext): Promise<ConnectedSession> {
    // From now on, a signal also interrupts output, as it does for a command that opens a session.
    this.interruption();
    return shell.connect();
  }

  /** Returns the connection to the selected ensemble without opening a session. */
  protected async connection(flags: Flags): Promise<Connection> {
    return this.#connection(flags, firstSide(flags), await this.#credentials(flags), false);
  }

  async #credentials({ 'auth-file': file, remote }: Flags): Promise<Credentials> {
    if (file !== undefined) return readCredentials(file);
    return remote ? [] : parseCredentials(this.context.env['ZKD_AUTH'] ?? '', 'ZKD_AUTH');
  }

  /**
   * Returns a function that opens sessions, for work that retries during outages. Once a session has been opened, the
   * function warns whenever a later attempt fails for a new reason.
   */
  protected sessionOpener(flags: Flags): () => Promise<ZooKeeperSession> {
    let hasConnected = false;
    let reported: string | undefined;
    return async () => {
      try {
        const session = await this.session(flags);
        hasConnected = true;
        reported = undefined;
        return session;
      } catch (error) {
        const cause = messageOf(error);
        if (hasConnected && cause !== reported && !this.interruption().aborted) {
          reported = cause;
          this.#reportOutage(cause);
        }
        throw error;
      }
    };
  }

  #reportOutage(cause: string): void {
    this.output.printWarning(`${cause}; retrying`);
  }

  /**
   * Opens a session with the second ensemble, which `--to-connect` or `--to-cluster` selects. Returns undefined if
   * neither is set.
   */
  protected async connectOtherSide(flags: Flags & OtherSideFlagValues): Promise<ConnectedSession | undefined> {
    const { 'to-connect': connect, 'to-cluster': cluster, 'to-auth-file': authFile } = flags;
    if (connect === undefined && cluster === undefined) {
      const strayFlag =
        authFile === undefined ? OTHER_SIDE_FLAGS.find((name) => this.isExplicit(name)) : 'to-auth-file';
      if (strayFlag === undefined) return undefined;
      throw new ZkdError('usage', `--${strayFlag} requires --to-connect or --to-cluster`);
    }
    const auth = authFile === undefined ? [] : await readCredentials(authFile);
    try {
      return await this.#open(flags, { connect, cluster, names: ['to-connect', 'to-cluster'] }, auth);
    } catch (error) {
      throw error instanceof ZkdError ? rewordForOtherSide(error) : error;
    }
  }

  /**
   * Rejects ZKD_EPHEMERAL if the ensemble is ephemeral. In that case the variable was most likely set for `cluster up`,
   * not for this command.
   */
  async #rejectEnsembleVariable(flags: Flags): Promise<void> {
    const { servers } = await this.connection(flags);
    const owners = await this.ownersOf(flags, servers);
    const ephemeral = owners.find(({ isEphemeral }) => isEphemeral);
    if (ephemeral) throw ambiguousEphemeralError(ephemeral.name);
  }

  /** Creates a connection. The servers are resolved each time, because the members or ports may have changed. */
  async #connection(
    flags: Flags,
    selection: TargetSelection,
    auth: Credentials,
    needsTls: boolean,
  ): Promise<Connection> {
    const target = await this.resolveAccess(flags, selection, needsTls);
    const access: Access = {
      ...target,
      ...(auth.length > 0 && { auth: [...auth, ...(target.auth ?? [])] }),
      ...(flags['read-only'] && { mayBeReadOnly: true }),
      sessionTimeoutMs: flags['session-timeout'],
      timeoutMs: flags.timeout,
    };
    return new Connection(access, this.context);
  }

  async #open(
    flags: Flags,
    selection: TargetSelection,
    auth: Credentials,
    needsTls = false,
  ): Promise<ConnectedSession> {
    const connection = await this.#connection(flags, selection, auth, needsTls);
    try {
      const connected = await this.sessions.open(connection, {
        signal: this.interruption(),
        onOutage: (cause) => this.#reportOutage(cause),
      });
      if (connected.session.isReadOnly) this.output.printWarning('No server has a quorum: the data may be stale');
      return connected;
    } catch (error) {
      // The ensemble may have been converted to TLS since the variables were set.
      if (!needsTls && selection.cluster !== undefined && requiresTls(error))
        return this.#open(flags, selection, auth, true);
      const cluster = this.chosenCluster(selection);
      throw cluster === undefined ? error : withManagedFipsAdvice(error, cluster);
    }
  }

  /**
   * Sets the exit code `partial` when ACLs have hidden a part of the result. Suggests `--super-user` if that flag can
   * help.
   */
  protected async reportPartialAccess(): Promise<void> {
    this.setExitCode('partial');
    const first = this.#firstSide;
    if (!first || first.session.isSuperUser || !(await this.#isManaged(first.flags))) return;
    this.output.suggestNext(this.context.shell ? SHELL_AS_SUPER_USER : USE_SUPER_USER);
  }

  async #isManaged(flags: Flags): Promise<boolean> {
    // The shell does not query the engine again.
    if (this.context.shell) return flags.connect === undefined;
    return (await this.findClusterForSuperUser(flags)) !== undefined;
  }

  override async catch(error: Error): Promise<void> {
    const explained = await this.#explain(error).catch(
      ignoreError('The original error can be reported without an explanation', { fallback: error }),
    );
    return super.catch(explained);
  }

  async #explain(error: Error): Promise<Error> {
    const denied = findDenial(error);
    if (!this.#firstSide || !denied) return error;
    const { flags, ...connected } = this.#firstSide;
    return explainDenial(error as ZkdError, denied, {
      ...connected,
      isOwn: await this.#isManaged(flags),
      hasSuperUserFlag: 'super-user' in { ...this.ctor.flags },
      hasTwoSides: this.hasOtherSide,
      shellCredentials: this.context.shell?.credentials,
    });
  }

  override async finally(): Promise<void> {
    // After an interruption, do not wait for the end of stdin.
    this.context.stdin.unref?.();
    // Closing the client would end its session, but an open client keeps the process alive. So exit explicitly.
    if (this.keepsSessionsOpen) {
      await super.finally();
      process.exit();
    }
    await this.sessions.close();
    await super.finally();
  }
}
