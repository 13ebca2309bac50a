/**
 * Keeps one session over successive connections. Every request ends, state changes are reported, and watches are
 * preserved. When a connection is lost, another client resumes the session.
 */
import { backoffMs } from '../../runtime/async/backoff.js';
import { elapsedMs, currentTimestamp, type Timestamp } from '../../runtime/timestamp.js';
import { pause } from '../../runtime/async/pause.js';
import type { Client, ClientRequests, Callback, EndReason, SaslProblem, ResumeToken } from '../client.js';
import { sessionError } from '../errors.js';
import { PendingRequests } from './pending-requests.js';
import type { SessionState } from '../port.js';
import { Watches } from '../watches.js';

export interface ReopenRequest {
  readonly pass: ResumeToken;
  /** The session timeout to request again. */
  readonly timeoutMs: number;
  readonly over: AbortSignal;
  /** Adds a credential to those that are sent on the new connection. */
  readonly remember: (scheme: string, credential: string) => void;
}

/**
 * Connects a new client for a session. Tries until it succeeds or the session has certainly ended. Returns `closed`
 * after an abort.
 */
export type Reopen = (request: ReopenRequest) => Promise<Client | EndReason>;

export interface Reply<Answer> {
  /** 0 for success. */
  readonly code: number;
  readonly answer: Answer | undefined;
}

/** Passes one request to a client, which calls `done` with the answer. */
export type Send<Answer> = (requests: ClientRequests, done: Callback<Answer>) => void;

const SHORT_MS = 1000;
const CONNECTION_LOST = -4;
/** Refused without execution: the session has just moved to this server, or the server is too busy. */
export const NOT_EXECUTED: readonly number[] = [-118, -127];

export class SessionConnection {
  /** Hexadecimal without prefix. */
  readonly id: string;
  readonly watches = new Watches((tell) => this.#later(tell));
  readonly #reopen: Reopen;
  readonly #over = new AbortController();
  readonly #credentials: { readonly scheme: string; readonly credential: string }[] = [];
  readonly #wakeups = new Set<() => void>();
  readonly #pending = new PendingRequests();
  /** The latest client. It is connected unless the state says otherwise. */
  #client: Client;
  /** How many connections in a row were lost within {@link SHORT_MS}. */
  #shortConnections = 0;
  #timeoutMs = Infinity;
  #state: SessionState = 'connected';
  #end: EndReason | undefined;
  #saslProblem: SaslProblem | undefined;

  /** Takes over a client that is connected at this moment. */
  constructor(client: Client, reopen: Reopen) {
    this.id = client.pass.id;
    this.#reopen = reopen;
    this.#client = client;
    this.#use(client);
  }

  /**
   * The shortest timeout granted so far. Servers whose limit was lowered grant less at a reconnect. A longer timeout
   * granted later is not reliable: a new leader starts with the timeout of the session's creation.
   */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** When the current or last connection was requested. */
  get connectedAt(): Timestamp {
    return this.#client.askedAt;
  }

  get isReadOnly(): boolean {
    return this.#client.isReadOnly;
  }

  get state(): SessionState {
    return this.#state;
  }

  /** Undefined while the session is alive. */
  get endReason(): EndReason | undefined {
    return this.#end;
  }

  /** Set if the session has ended because a later server did not check the SASL password. */
  get saslProblem(): SaslProblem | undefined {
    return this.#saslProblem;
  }

  /** Resolves with true when requests can be sent, and with false when the session has ended or the time is up. */
  async connected(deadline: number): Promise<boolean> {
    for (;;) {
      if (this.#end !== undefined) return false;
      if (this.#state === 'connected') return true;
      const leftMs = Math.ceil(deadline - performance.now());
      if (leftMs <= 0) return false;
      await this.#wakeup(leftMs);
    }
  }

  /**
   * Calls `done` once: with the code and the answer, or with undefined if there was no reply in time, or if the session
   * ended first. Without a connection the reply is a connection loss.
   */
  request<Answer>(
    send: Send<Answer>,
    deadline: number,
    done: (code: number | undefined, answer?: Answer) => void,
  ): void {
    if (this.#end !== undefined) done(undefined);
    else if (this.#state !== 'connected') done(CONNECTION_LOST);
    else {
      const request = { deadline, abandon: () => done(undefined) };
      this.#pending.add(request);
      send(this.#client.requests, (code, answer) =>
        this.#later(() => {
          if (this.#pending.delete(request)) done(code, answer);
        }),
      );
    }
  }

  /** Like {@link request}. Returns undefined if there was no reply. */
  ask<Answer>(send: Send<Answer>, deadline: number): Promise<Reply<Answer> | undefined> {
    return new Promise((resolve) =>
      this.request<Answer>(send, deadline, (code, answer) =>
        resolve(code === undefined ? undefined : { code, answer }),
      ),
    );
  }

  /** Stores a credential, which is sent again on each new connection. */
  remember(scheme: string, credential: string): void {
    const isKnown = this.#credentials.some((known) => known.scheme === scheme && known.credential === credential);
    if (!isKnown) this.#credentials.push({ scheme, credential });
  }

  /** Ends the session. Safe to repeat. */
  async close(): Promise<void> {
    if (this.#end !== undefined) return;
    const client = this.#state === 'connected' ? this.#client : undefined;
    this.#finish('closed');
    await client?.end();
  }

  #use(client: Client): void {
    this.#client = client;
    this.#timeoutMs = Math.min(this.#timeoutMs, client.timeoutMs);
    client.listen({
      onFired: (kind, path, isDeleted) => this.watches.fire(kind, path, isDeleted),
      onChange: (change) => this.watches.change(change),
      onLost: () => this.#lose(client),
      onEnd: (reason) => this.#finish(reason),
    });
  }

  #lose(lost: Client): void {
    if (lost !== this.#client || this.#end !== undefined) return;
    this.#become('disconnected');
    this.#later(() => {
      lost.drop();
      void this.#replace(lost).then((next) => {
        if (typeof next === 'string') this.#finish(next);
        else if (this.#end !== undefined) void next.end();
        else this.#resume(next);
      });
    });
  }

  /** Backs off if servers grant connections and end them at once, as they do for a request that they cannot take. */
  async #replace({ pass, askedAt }: Client): Promise<Client | EndReason> {
    const { signal: over } = this.#over;
    this.#shortConnections = elapsedMs(askedAt, currentTimestamp()) < SHORT_MS ? this.#shortConnections + 1 : 0;
    if (this.#shortConnections > 1) await pause(backoffMs(this.#shortConnections, 1, this.#timeoutMs / 20), over);
    return this.#reopen({ pass, timeoutMs: this.#timeoutMs, over, remember: this.remember.bind(this) });
  }

  /** All later requests are answered after the ones sent here. */
  #resume(client: Client): void {
    this.#use(client);
    for (const { scheme, credential } of this.#credentials)
      client.requests.authenticate(scheme, credential, (_code, problem) => {
        this.#saslProblem ??= problem;
      });
    client.restore(this.watches);
    this.#become('connected');
  }

  #later(toDo: () => void): void {
    this.#client.defer(toDo);
  }

  #wakeup(atMostMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#wakeups.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, atMostMs);
      this.#wakeups.add(wake);
    });
  }

  #become(state: 'connected' | 'disconnected'): void {
    if (this.#end !== undefined) return;
    this.#state = state;
    this.watches.tellAll(state);
    this.#later(() => this.#wakeAll());
  }

  #finish(reason: EndReason): void {
    if (this.#end !== undefined) return;
    this.#end = reason;
    this.#over.abort();
    this.#state = reason === 'session-expired' ? 'expired' : 'closed';
    this.watches.endAll((path) => sessionError(reason, { verb: 'watch', path }));
    this.#later(() => {
      this.#pending.abandonAll();
      this.#wakeAll();
    });
  }

  #wakeAll(): void {
    for (const wake of [...this.#wakeups]) wake();
  }
}
