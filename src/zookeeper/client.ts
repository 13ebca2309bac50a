/**
 * The interface between a session and its client. A client is one connection over which the session runs. There are two
 * implementations: `protocol-client.ts`, and one for the npm package `zookeeper`.
 */
import type { Timestamp } from '../runtime/timestamp.js';
import type { AclEntry, Identity, NodeChange, SessionOptions, TransactionStep, Tunnel } from './port.js';
import type { RawStat } from './stat.js';
import type { Watches, WatchKind } from './watches.js';

/** Called exactly once with ZooKeeper's result code: 0, or the number of the error. */
export type Callback<Response = undefined> = (code: number, response?: Response) => void;

export interface WithStat {
  readonly stat: RawStat;
}

export interface RawNode extends WithStat {
  readonly data: Buffer;
}

export interface RawChildren extends WithStat {
  readonly names: string[];
}

export interface RawAcl extends WithStat {
  readonly acl: readonly RawAclEntry[];
}

export interface RawAclEntry {
  readonly permissions: number;
  readonly scheme: string;
  readonly id: string;
}

export interface CreateParameters {
  /** `CreateMode` of the protocol. */
  readonly flags: number;
  readonly ttlMs: number | undefined;
  /** The ACL of the node, or undefined to grant everybody all permissions. */
  readonly acl: readonly AclEntry[] | undefined;
}

/**
 * The protocol's requests. Replies arrive in order. Paths are relative to the chroot. Version -1 means any version.
 */
export interface ClientRequests {
  get(path: string, isWatched: boolean, done: Callback<RawNode>): void;
  exists(path: string, isWatched: boolean, done: Callback<WithStat>): void;
  children(path: string, isWatched: boolean, done: Callback<RawChildren>): void;
  getAcl(path: string, done: Callback<RawAcl>): void;
  /** Returns the path of the created node. */
  create(path: string, data: Uint8Array, creation: CreateParameters, done: Callback<string>): void;
  /** Creates a persistent node. */
  createWithStat(path: string, data: Uint8Array, acl: readonly AclEntry[], done: Callback<WithStat>): void;
  set(path: string, data: Uint8Array, version: number, done: Callback<WithStat>): void;
  delete(path: string, version: number, done: Callback): void;
  setAcl(path: string, acl: readonly AclEntry[], version: number, done: Callback<WithStat>): void;
  sync(path: string, done: Callback): void;
  /** Executes all steps or none. Returns the step that failed, if any. */
  transact(
    steps: readonly TransactionStep[],
    done: Callback<{ readonly failedStep: TransactionStep | undefined }>,
  ): void;
  /**
   * Sends a credential. If authentication fails before the server has checked the credential, the response says why.
   */
  authenticate(scheme: string, credential: string, done: Callback<SaslProblem>): void;
  /**
   * Watches a tree, and returns the latest zxid before the watch was set. Fails if the server lacks recursive watches.
   */
  watchTree(path: string, done: Callback<bigint>): void;
  /** Counts all descendants of a node. A client that cannot send this request omits the method. */
  countBelow?(path: string, done: Callback<number>): void;
  /** Lists the identities of the session. A client that cannot send this request omits the method. */
  whoAmI?(done: Callback<readonly Identity[]>): void;
}

/** Carries the tokens of a SASL login to one server. */
export interface SaslChannel {
  readonly address: ResolvedAddress;
  /** Aborts when the connection ends. */
  readonly closed: AbortSignal;
  /** Returns the server's token, which may be empty. `lost` is returned only after `closed` has aborted. */
  send(token: Buffer): Promise<Buffer | 'rejected' | 'lost'>;
}

/** Why a SASL handshake ended before the password was used: the server rejected it, or sent no DIGEST-MD5 challenge. */
export type SaslProblem = 'rejected' | 'no-challenge';

/** What another client needs to resume a session. */
export interface ResumeToken {
  /** The session id, in hexadecimal without a prefix. */
  readonly id: string;
  /** Anybody who has the password can take over the session. */
  readonly password: Buffer;
  /** The server to which the session was last connected. With local sessions enabled, no other server knows it. */
  readonly server: string | undefined;
  /** The latest zxid that the session has seen. A server that lags behind it refuses the connection. */
  readonly zxid: bigint;
}

/** How a session ended. This is also the reason in the errors of its requests. */
export type EndReason = 'session-expired' | 'auth-failed' | 'closed';

export interface ClientEvents {
  /** Called when the watches of this kind on this path have fired. */
  readonly onFired: (kind: WatchKind, path: string, isDeleted: boolean) => void;
  /** Called for every change notification, so that recursive watches can handle those in their trees. */
  readonly onChange: (change: NodeChange) => void;
  /**
   * Called when the connection is lost, so that another client can resume the session. No more events follow, and all
   * pending requests fail with a connection loss.
   */
  readonly onLost: () => void;
  /** Called when the session has ended. */
  readonly onEnd: (reason: EndReason) => void;
}

export interface Client {
  readonly resumeToken: ResumeToken;
  /** The session timeout granted for this connection. */
  readonly timeoutMs: number;
  /** The time just before the connection was requested. */
  readonly requestedAt: Timestamp;
  /** Whether the server allows only reads, because it has no quorum. */
  readonly isReadOnly: boolean;
  /** Whether the handshake has shown that the server is ClickHouse Keeper. */
  readonly isKeeper: boolean;
  readonly requests: ClientRequests;
  /** Runs a function as soon as requests may be sent and sockets opened. Functions run in the order of the calls. */
  defer(task: () => void): void;
  /**
   * Runs a login on a connection that no session uses yet. Heartbeats are suspended meanwhile, because a server that
   * requires SASL would reject them. A client that cannot do this omits the method.
   */
  withSaslChannel?<T>(logIn: (channel: SaslChannel) => Promise<T>): Promise<T>;
  listen(events: ClientEvents): void;
  /** Sets these watches again, and fires those whose node has changed since they were first set. */
  restore(watches: Watches): void;
  /** Closes the connection but keeps the session. Safe to repeat. */
  drop(): void;
  /** Closes the connection, and reports it as lost. A client that would end its session by that omits the method. */
  handleLoss?(): void;
  /**
   * Ends the session. With `needsConfirmation`, it waits briefly for the server's reply, and returns false if that is
   * missing. A client that never gets such a reply returns true.
   */
  end(options?: { readonly needsConfirmation: boolean }): Promise<boolean>;
}

/** The address of a server, and the host name that resolved to it. */
export interface ResolvedAddress {
  readonly host: string;
  readonly port: number;
  readonly name: string;
  readonly tunnel?: Tunnel;
}

export interface OpenClientOptions extends Pick<
  SessionOptions,
  'chroot' | 'isProbe' | 'mayBeReadOnly' | 'sessionTimeoutMs' | 'tls'
> {
  /** The session to resume. */
  readonly resumeToken?: ResumeToken;
}

/**
 * Makes one attempt to connect, which `signal` can abort. Returns a client that is connected to a new session, or to
 * the session in `resumeToken`. If that session has ended, returns why. Returns undefined if the attempt has failed.
 */
export type OpenClient = (
  addresses: readonly ResolvedAddress[],
  options: OpenClientOptions,
  signal: AbortSignal,
) => Promise<Client | EndReason | undefined>;
