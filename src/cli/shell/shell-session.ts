/** The session of a shell, with its identities and ephemeral znodes. */
import type { ConnectedSession, Connection, Credentials } from '../../servers/connection/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { compare } from '../../runtime/compare.js';
import type { SessionOptions, ZooKeeperSession } from '../../zookeeper/index.js';
import { listPaths } from '../render/znode/znode.js';
import type { EarlyRead } from './read-ahead.js';
import { borrowSession } from './session-lease.js';

type OpenOptions = Pick<SessionOptions, 'auth' | 'chroot'> & { readonly signal: AbortSignal };

/** Opens a session on the shell's connection. The shell closes it at the latest when it exits. */
export type OpenOnConnection = (options: OpenOptions) => Promise<ZooKeeperSession>;

export class ShellSession {
  readonly connection: Connection;
  readonly hasChroot: boolean;
  readonly #openOnConnection: OpenOnConnection;
  readonly #warn: (text: string) => void;
  /** Undefined after its end has been reported, until a command needs a new session. */
  #session: ZooKeeperSession | undefined;
  /** Whether the user has closed the session. As in zkCli.sh, only `connect` then opens a new one. */
  #isClosed = false;
  #addedCredentials: Credentials = [];
  /** The ephemeral znodes that the session has created. They may have been removed since. */
  readonly #ephemerals = new Set<string>();

  constructor({ session, connection }: ConnectedSession, open: OpenOnConnection, warn: (text: string) => void) {
    this.#session = session;
    this.connection = connection;
    this.hasChroot = session.chroot !== null;
    this.#openOnConnection = open;
    this.#warn = warn;
  }

  get credentials(): Credentials {
    return [...this.connection.credentials, ...this.#addedCredentials];
  }

  /** The session if it is connected now. */
  get connected(): ZooKeeperSession | undefined {
    return this.#session?.state === 'connected' ? this.#session : undefined;
  }

  /** If the session has ended, returns an error that says so, once. The next command then opens a new session. */
  takeLoss(): ZkdError | undefined {
    const state = this.#session?.state;
    if (state !== 'expired' && state !== 'closed') return undefined;
    const ephemerals = [...this.#ephemerals];
    this.#ephemerals.clear();
    this.#session = undefined;
    const cause = state === 'expired' ? 'The session has expired' : 'The servers have ended the session';
    const effect = ephemerals.length > 0 ? `, and its ephemeral znodes are gone: ${listPaths(ephemerals)}` : '';
    return new ZkdError('zookeeper-unavailable', `${cause}${effect}`, {
      details: { reason: 'session-expired', ephemerals },
    });
  }

  /** Returns the session for one command, which has to close it. */
  async lease(signal: AbortSignal, earlyRead?: EarlyRead): Promise<ConnectedSession> {
    const session = borrowSession({
      session: await this.#current(signal),
      openSeparate: () => this.#open({ signal }),
      onEphemeral: (path) => this.#ephemerals.add(path),
      onUnknownOutcome: (paths) =>
        this.#warn(`The servers have not replied, so these znodes may or may not be changed: ${listPaths(paths)}`),
      earlyRead,
    });
    return { session, connection: this.connection };
  }

  /** Opens another session with the same identities, which the caller has to close. */
  async openSeparate(options: OpenOptions): Promise<ConnectedSession> {
    return { session: await this.#open(options), connection: this.connection };
  }

  /** Adds an identity to this session and to all later ones. */
  async authenticate(scheme: string, credential: string, signal: AbortSignal): Promise<void> {
    const credentials = [...this.credentials, { scheme, credential }];
    // The servers end a session whose credential they reject, so try it on another one first. They accept any digest.
    if (scheme !== 'digest') await (await this.#open({ auth: credentials, signal })).close();
    const session = await this.#current(signal);
    // The session sends the credential again after a reconnect, even if this request fails.
    this.#addedCredentials = [...this.#addedCredentials, { scheme, credential }];
    await session.authenticate(scheme, credential);
  }

  /** Returns the ephemeral znodes that the session owns now. */
  async listEphemerals(session: ZooKeeperSession): Promise<string[]> {
    for (const path of this.#ephemerals) if (!(await isOwned(session, path))) this.#ephemerals.delete(path);
    return [...this.#ephemerals].sort(compare);
  }

  /** Ends the session, with its ephemeral znodes, its watches and the identities from `addauth`. */
  async close(): Promise<void> {
    const session = this.#session;
    this.#session = undefined;
    this.#isClosed = true;
    this.#addedCredentials = [];
    this.#ephemerals.clear();
    await session?.close();
  }

  /** Replaces the session with a new one. */
  async reopen(signal: AbortSignal): Promise<void> {
    await this.close();
    this.#isClosed = false;
    await this.#current(signal);
  }

  async #open(options: OpenOptions): Promise<ZooKeeperSession> {
    if (this.#isClosed)
      throw new ZkdError('usage', 'The session is closed', { suggestions: ['To open a new session: connect'] });
    return this.#openOnConnection({ auth: this.credentials, ...options });
  }

  async #current(signal: AbortSignal): Promise<ZooKeeperSession> {
    signal.throwIfAborted();
    this.#session ??= await this.#open({ signal });
    return this.#session;
  }
}

async function isOwned(session: ZooKeeperSession, path: string): Promise<boolean> {
  try {
    return (await session.exists(path))?.ephemeralOwner === session.id;
  } catch (error) {
    // The znode exists, but its ACL hides the owner.
    if (hasReason(error, 'no-auth')) return true;
    throw error;
  }
}
