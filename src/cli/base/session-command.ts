/**
 * The base class of commands that talk to ZooKeeper. It opens a session that is always closed at the end. With only
 * a connection string it opens no container engine, and does not load the modules for it.
 */
import {
  Connection,
  OpenSessions,
  parseCredentials,
  readCredentials,
  type Access,
  type Connected,
  type Credentials,
  type InspectorOptions,
} from '../../connection/index.js';
import type { Engine } from '../../engine/index.js';
import { hasCode, messageOf, ZkdError } from '../../errors.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import type { LookupContext } from '../../sessions/index.js';
import { requiresTls, withManagedFipsAdvice, type ZooKeeperSession } from '../../zookeeper/index.js';
import { ambiguousEphemeralError } from '../ensemble-variables.js';
import { explainDenial, findDenial, USE_SUPER_USER } from '../explain-denial.js';
import { OTHER_SIDE_FLAGS } from '../flags/target.js';
import type { EngineFlagValues } from '../flags/engine.js';
import { adminUrlsOf, rewordForOtherSide, type OtherSideFlagValues } from '../flags/session.js';
import { AccessingCommand } from './accessing-command.js';
import { firstSide, type Flags, type TargetSelection } from './selecting-command.js';

export abstract class SessionCommand<Result extends object> extends AccessingCommand<Result> {
  protected readonly sessions = new OpenSessions();
  #isEngineAway = false;
  /** The latest session with the first side. */
  #first: (Connected & { readonly flags: Flags }) | undefined;
  /**
   * Leaves sessions and their ephemeral nodes to expire at the servers, and ends the process together with the command.
   */
  protected keepsSessionsOpen = false;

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
  protected withLookup<T>(flags: Flags, work: (lookup: LookupContext) => Promise<T>): Promise<T> {
    return this.inSession(flags, (session, _, connection) => work(this.lookupContext(flags, { session, connection })));
  }

  protected lookupContext(flags: Flags, connected: Connected): LookupContext {
    const inspectorOptions = this.inspectorOptions(flags, 'cannot tell which containers they are');
    return {
      ...connected,
      ...inspectorOptions,
      signal: this.interruption(),
      onPartial: () => this.setExitCode('partial'),
    };
  }

  /** Each of its warnings is printed once. `missing`: see {@link queryEngine}. */
  protected inspectorOptions(flags: Flags, missing: string): InspectorOptions {
    const said = new Set<string>();
    return {
      adminUrls: adminUrlsOf(flags),
      warn: (text) => {
        if (!said.has(text)) this.printWarning(text);
        said.add(text);
      },
      queryEngine: (ask) => this.queryEngine(flags, missing, ask),
    };
  }

  /** For what only adds to a result. Undefined if no engine answers: the user then learns once what is `missing`. */
  protected async queryEngine<T>(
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
      if (!this.#isEngineAway) this.printWarning(`${missing}: ${messageOf(error)}`);
      this.#isEngineAway = true;
      return undefined;
    }
  }

  protected async session(flags: Flags): Promise<ZooKeeperSession> {
    return (await this.connect(flags)).session;
  }

  /** Opens a session with the ensemble that the flags select. It is closed at the end of the command. */
  protected async connect(flags: Flags): Promise<Connected> {
    if (this.isFromSharedVariable('ephemeral')) await this.#rejectEnsembleVariable(flags);
    const connected = await this.#open(flags, firstSide(flags), await this.#credentials(flags));
    this.#first = { ...connected, flags };
    return connected;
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
  protected sessionOpener(flags: Flags): () => Promise<ZooKeeperSession> {
    let hasBegun = false;
    let reported: string | undefined;
    return async () => {
      try {
        const session = await this.session(flags);
        hasBegun = true;
        reported = undefined;
        return session;
      } catch (error) {
        const cause = messageOf(error);
        if (hasBegun && cause !== reported && !this.interruption().aborted) this.#tellOutage((reported = cause));
        throw error;
      }
    };
  }

  #tellOutage(cause: string): void {
    this.printWarning(`${cause}; trying again`);
  }

  /** Opens a session with the ensemble of the second path; undefined if both paths are in the same ensemble. */
  protected async connectOtherSide(flags: Flags & OtherSideFlagValues): Promise<Connected | undefined> {
    const { 'to-connect': connect, 'to-cluster': cluster, 'to-auth-file': authFile } = flags;
    if (connect === undefined && cluster === undefined) {
      const loose = authFile === undefined ? OTHER_SIDE_FLAGS.find((name) => this.isExplicit(name)) : 'to-auth-file';
      if (loose === undefined) return undefined;
      throw new ZkdError('usage', `--${loose} is for another ZooKeeper: name it with --to-connect or --to-cluster`);
    }
    const auth = authFile === undefined ? [] : await readCredentials(authFile);
    try {
      return await this.#open(flags, { connect, cluster, names: ['to-connect', 'to-cluster'] }, auth);
    } catch (error) {
      throw error instanceof ZkdError ? rewordForOtherSide(error) : error;
    }
  }

  /** On an ephemeral ensemble, ZKD_EPHEMERAL was most likely set for `cluster up`. */
  async #rejectEnsembleVariable(flags: Flags): Promise<void> {
    const { servers } = await this.connection(flags);
    const ephemeral = (await this.ownersOf(flags, servers)).find(({ isEphemeral }) => isEphemeral);
    if (ephemeral) throw ambiguousEphemeralError(ephemeral.name);
  }

  /** Finds the servers again each time: an ensemble may have got other members or ports. */
  async #connection(flags: Flags, named: TargetSelection, auth: Credentials, needsTls: boolean): Promise<Connection> {
    const found = await this.resolveAccess(flags, named, needsTls);
    const access: Access = {
      ...found,
      ...(auth.length > 0 && { auth: [...auth, ...(found.auth ?? [])] }),
      ...(flags['read-only'] && { mayBeReadOnly: true }),
      sessionTimeoutMs: flags['session-timeout'],
      timeoutMs: flags.timeout,
    };
    return new Connection(access, this.context);
  }

  async #open(flags: Flags, named: TargetSelection, auth: Credentials, needsTls = false): Promise<Connected> {
    const connection = await this.#connection(flags, named, auth, needsTls);
    try {
      const connected = await this.sessions.open(connection, {
        signal: this.interruption(),
        onOutage: (cause) => this.#tellOutage(cause),
      });
      if (connected.session.isReadOnly) this.printWarning('no server has a quorum: the data may be old');
      return connected;
    } catch (error) {
      // The ensemble may have been converted since the variables were set.
      if (!needsTls && named.cluster !== undefined && requiresTls(error)) return this.#open(flags, named, auth, true);
      const cluster = this.chosenCluster(named);
      throw cluster === undefined ? error : withManagedFipsAdvice(error, cluster);
    }
  }

  /** For a result that is incomplete because of ACLs. */
  protected async reportPartialAccess(): Promise<void> {
    this.setExitCode('partial');
    const first = this.#first;
    if (first && !first.session.isSuperUser && (await this.#isOwn(first.flags))) this.suggestNext(USE_SUPER_USER);
  }

  async #isOwn(flags: Flags): Promise<boolean> {
    return (await this.findClusterForSuperUser(flags)) !== undefined;
  }

  override async catch(error: Error): Promise<void> {
    return super.catch(await this.#explain(error).catch(() => error));
  }

  async #explain(error: Error): Promise<Error> {
    const denied = findDenial(error);
    if (!this.#first || !denied) return error;
    const { flags, ...connected } = this.#first;
    return explainDenial(error as ZkdError, denied, {
      ...connected,
      isOwn: await this.#isOwn(flags),
      hasSuperUserFlag: 'super-user' in { ...this.ctor.flags },
      hasTwoSides: this.hasOtherSide,
    });
  }

  override async finally(): Promise<void> {
    // After an interruption, do not wait for the end of stdin.
    this.context.stdin.unref?.();
    // Closing a session would end it, and an open client would keep the process alive, so exit explicitly.
    if (this.keepsSessionsOpen) {
      await super.finally();
      process.exit();
    }
    await this.sessions.close();
    await super.finally();
  }
}
