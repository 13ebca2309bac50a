/**
 * Keeps one session alive over successive connections. When a connection is lost, a new client resumes the session and
 * restores its watches. Every request either gets a reply or fails, and changes of the connection state are reported.
 */
import { backoffMs } from '../../runtime/async/backoff.js';
import { elapsedMs, currentTimestamp, type Timestamp } from '../../runtime/timestamp.js';
import { pause } from '../../runtime/async/pause.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import type { Client, ClientRequests, Callback, EndReason, ResumeToken } from '../client.js';
import { sessionError, type LoginFailure } from '../errors.js';
import { PendingRequests } from './pending-requests.js';
import type { SessionState } from '../port.js';
import { SASL_PROBLEMS } from '../sasl-problems.js';
import { Watches } from '../watches.js';

export interface ReopenRequest {
  readonly resumeToken: ResumeToken;
  /** The session timeout to request again. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Adds a credential to those that are sent on the new connection. */
  readonly addCredential: (scheme: string, credential: string) => void;
  /** Called with the cause before `auth-failed` is returned. */
  readonly onLoginFailure: (failure: LoginFailure) => void;
}

/**
 * Connects a new client for a session. Tries until it succeeds or the session has certainly ended. Returns `closed`
 * after an abort.
 */
export type Reopen = (request: ReopenRequest) => Promise<Client | EndReason>;

export interface Reply<Response> {
  /** 0 for success. */
  readonly code: number;
  readonly response: Response | undefined;
}

/** Passes one request to a client, which calls `done` with the reply. */
export type Send<Response> = (requests: ClientRequests, done: Callback<Response>) => void;

const SHORT_CONNECTION_MS = 1000;
const RELEASE_RETRY_DELAY_MS = 100;
const CONNECTION_LOST = -4;
/** The codes for a request that was not executed: the session has just moved, or the server is too busy. */
export const NOT_EXECUTED: readonly number[] = [-118, -127];

export class SessionConnection {
  /** The session id, in hexadecimal without a prefix. */
  readonly id: string;
  readonly watches = new Watches((notify) => this.#defer(notify));
  readonly #reopen: Reopen;
  readonly #ended = new AbortController();
  readonly #credentials: { readonly scheme: string; readonly credential: string }[] = [];
  readonly #wakeups = new Set<() => void>();
  readonly #pending = new PendingRequests();
  /** The latest client. It is connected unless the state says otherwise. */
  #client: Client;
  /** How many connections in a row were lost within {@link SHORT_CONNECTION_MS}. */
  #shortConnections = 0;
  #timeoutMs = Infinity;
  #state: SessionState = 'connected';
  #endReason: EndReason | undefined;
  #loginFailure: LoginFailure | undefined;

  /** Takes over a client that is currently connected. */
  constructor(client: Client, reopen: Reopen) {
    this.id = client.resumeToken.id;
    this.#reopen = reopen;
    this.#client = client;
    this.#adopt(client);
  }

  /**
   * The shortest session timeout granted so far. A server grants less at a reconnect if its limit was lowered. A longer
   * timeout granted later is not reliable, because a new leader uses the timeout with which the session was created.
   */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** When the current or last connection was requested. */
  get connectedAt(): Timestamp {
    return this.#client.requestedAt;
  }

  get isKeeper(): boolean {
    return this.#client.isKeeper;
  }

  get isReadOnly(): boolean {
    return this.#client.isReadOnly;
  }

  get state(): SessionState {
    return this.#state;
  }

  /** Why the session has ended, or undefined while it is alive. */
  get endReason(): EndReason | undefined {
    return this.#endReason;
  }

  /** The problem that ended the session, if a SASL login has failed after a reconnect. */
  get loginFailure(): LoginFailure | undefined {
    return this.#loginFailure;
  }

  /**
   * Resolves with true when requests can be sent, and with false when the session has ended or the time is up. It also
   * resolves with false if `isCancelled` returns true after {@link wakeAll}.
   */
  async waitUntilConnected(deadline: number, isCancelled?: () => boolean): Promise<boolean> {
    for (;;) {
      if (this.#endReason !== undefined || isCancelled?.()) return false;
      if (this.#state === 'connected') return true;
      const remainingMs = Math.ceil(deadline - performance.now());
      if (remainingMs <= 0) return false;
      await this.#waitForStateChange(remainingMs);
    }
  }

  /**
   * Sends a request, and calls `done` once: with the code and the response, or with undefined if there was no reply in
   * time or the session ended first. While the session is disconnected, the code is a connection loss.
   */
  request<Response>(
    send: Send<Response>,
    deadline: number,
    done: (code: number | undefined, response?: Response) => void,
  ): void {
    if (this.#endReason !== undefined) done(undefined);
    else if (this.#state !== 'connected') done(CONNECTION_LOST);
    else {
      const request = { deadline, abandon: () => done(undefined) };
      this.#pending.add(request);
      send(this.#client.requests, (code, response) =>
        this.#defer(() => {
          if (this.#pending.delete(request)) done(code, response);
        }),
      );
    }
  }

  /** Sends a request like {@link request}, and returns its reply, or undefined if there was none. */
  requestReply<Response>(send: Send<Response>, deadline: number): Promise<Reply<Response> | undefined> {
    return new Promise((resolve) =>
      this.request<Response>(send, deadline, (code, response) =>
        resolve(code === undefined ? undefined : { code, response }),
      ),
    );
  }

  /** Stores a credential, which is sent again on each new connection. */
  addCredential(scheme: string, credential: string): void {
    const isKnown = this.#credentials.some((known) => known.scheme === scheme && known.credential === credential);
    if (!isKnown) this.#credentials.push({ scheme, credential });
  }

  leaveServer(): void {
    if (this.#state === 'connected' && !this.isKeeper) this.#client.handleLoss?.();
  }

  /** Ends the session. Safe to repeat. */
  async close(): Promise<void> {
    if (this.#endReason !== undefined) return;
    const client = this.#state === 'connected' ? this.#client : undefined;
    this.#finish('closed');
    await client?.end();
  }

  /**
   * Ends the session, and returns whether a server has confirmed that. An election discards pending requests and renews
   * every session, so this reconnects and tries again until the signal aborts. Without a signal, it tries once.
   */
  async release(signal: AbortSignal = AbortSignal.abort()): Promise<boolean> {
    if (this.#endReason !== undefined) return this.#endReason === 'session-expired';
    const wasConnected = this.#state === 'connected';
    this.#finish('closed');
    if (wasConnected && (await this.#client.end({ needsConfirmation: true }))) return true;
    for (;;) {
      await pause(RELEASE_RETRY_DELAY_MS, signal);
      const client = await this.#replace(this.#client, signal);
      if (typeof client === 'string') return client === 'session-expired';
      await this.#logIn(client, signal);
      if (await client.end({ needsConfirmation: true })) return true;
    }
  }

  /** Sends the credentials and waits for the replies, because a server may accept no other request before them. */
  async #logIn({ requests }: Client, signal: AbortSignal): Promise<void> {
    const replies = this.#credentials.map(
      ({ scheme, credential }) => new Promise((resolve) => requests.authenticate(scheme, credential, resolve)),
    );
    await unlessAborted(Promise.all(replies), signal).catch(ignoreError('The client has to be ended in any case'));
  }

  #adopt(client: Client): void {
    this.#client = client;
    this.#timeoutMs = Math.min(this.#timeoutMs, client.timeoutMs);
    client.listen({
      onFired: (kind, path, isDeleted) => this.watches.fire(kind, path, isDeleted),
      onChange: (change) => this.watches.change(change),
      onLost: () => this.#handleLoss(client),
      onEnd: (reason) => this.#finish(reason),
    });
  }

  #handleLoss(lost: Client): void {
    if (lost !== this.#client || this.#endReason !== undefined) return;
    this.#setState('disconnected');
    this.#defer(() => {
      lost.drop();
      void this.#replace(lost, this.#ended.signal).then((next) => {
        if (typeof next === 'string') this.#finish(next);
        else if (this.#endReason !== undefined) void next.end();
        else this.#resume(next);
      });
    });
  }

  /** Reconnects. Backs off if servers keep closing new connections, as they do after a request they cannot handle. */
  async #replace({ resumeToken, requestedAt }: Client, signal: AbortSignal): Promise<Client | EndReason> {
    const wasShort = elapsedMs(requestedAt, currentTimestamp()) < SHORT_CONNECTION_MS;
    this.#shortConnections = wasShort ? this.#shortConnections + 1 : 0;
    if (this.#shortConnections > 1) await pause(backoffMs(this.#shortConnections, 1, this.#timeoutMs / 20), signal);
    return this.#reopen({
      resumeToken,
      timeoutMs: this.#timeoutMs,
      signal,
      addCredential: this.addCredential.bind(this),
      onLoginFailure: ({ explanation, suggestions }) => {
        this.#loginFailure = { explanation, suggestions };
      },
    });
  }

  /** Restores the credentials and watches on a new client. The server handles them before any later request. */
  #resume(client: Client): void {
    this.#adopt(client);
    for (const { scheme, credential } of this.#credentials)
      client.requests.authenticate(scheme, credential, (_code, problem) => {
        if (problem !== undefined) this.#loginFailure ??= SASL_PROBLEMS[problem];
      });
    client.restore(this.watches);
    this.#setState('connected');
  }

  #defer(task: () => void): void {
    this.#client.defer(task);
  }

  #waitForStateChange(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#wakeups.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, timeoutMs);
      this.#wakeups.add(wake);
    });
  }

  #setState(state: 'connected' | 'disconnected'): void {
    if (this.#endReason !== undefined) return;
    this.#state = state;
    this.watches.notifyAll(state);
    this.#defer(() => this.wakeAll());
  }

  #finish(reason: EndReason): void {
    if (this.#endReason !== undefined) return;
    this.#endReason = reason;
    this.#ended.abort();
    this.#state = reason === 'session-expired' ? 'expired' : 'closed';
    this.watches.endAll((path) => sessionError(reason, { verb: 'watch', path }, this.#loginFailure));
    this.#defer(() => {
      this.#pending.abandonAll();
      this.wakeAll();
    });
  }

  /** Makes everything that waits for a connection check its conditions again. */
  wakeAll(): void {
    for (const wake of [...this.#wakeups]) wake();
  }
}
