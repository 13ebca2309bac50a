/**
 * Sends single requests of a session. Each ends within its timeout. After a reconnect, harmless requests are sent
 * again; for others, the session first finds out whether they were applied.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ZkdError } from '../../errors.js';
import type { SessionReason } from '../../reasons.js';
import { backoffMs } from '../../runtime/async/backoff.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import { debugLog } from '../../runtime/debug.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { codeError, sessionError, timeoutError, type ZnodeOperation, type Outcome } from '../errors.js';
import { SASL_PROBLEMS } from '../sasl-problems.js';
import { NOT_EXECUTED, type Reply, type Send, type SessionConnection } from './session-connection.js';
import type { RawStat } from '../stat.js';

/** The result of a write whose reply was lost: applied, with this answer; not applied; or unknown. */
export type LookupResult<Answer> = { readonly answer: Answer } | 'not-applied' | 'unknown';

export interface Request<Answer> extends ZnodeOperation {
  readonly deadline: number;
  readonly send: Send<Answer>;
  readonly isWrite?: boolean;
  /** Called after the reply to a write was lost. Rejects if the write has cost the connection by its size. */
  readonly checkSize?: () => Promise<void>;
  /**
   * Finds out whether a write was applied, after the session has reconnected and caught up with the leader. Without
   * this function the request is simply sent again.
   */
  readonly lookUp?: (() => Promise<LookupResult<Answer>>) | undefined;
}

/** The server's final reply. `wasRepeated`: an earlier attempt may have been applied. */
export interface FinalReply<Answer> {
  readonly code: number;
  readonly answer: Answer | undefined;
  readonly wasRepeated: boolean;
}

/** An attempt that was made already. */
interface FirstAttempt<Answer> {
  readonly reply: Reply<Answer> | undefined;
}

/**
 * The connection was lost while the request was pending: connection loss, no answer within two thirds of the session
 * timeout, or a malformed answer.
 */
const LOST: readonly number[] = [-4, -7, -2];
/** The session has ended, possibly before the request: invalid state, expired, closing. */
const OVER: readonly number[] = [-9, -112, -116];
const NOT_SENT = -9;
const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 200;

export class SessionRequests {
  readonly #connection: SessionConnection;
  readonly #timeoutMs: number;
  readonly #log = debugLog('zookeeper');
  #knownZxid: RawStat['czxid'] = 0;

  constructor(connection: SessionConnection, timeoutMs: number) {
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
  }

  /** The latest zxid that this session has seen. Anything with a higher zxid happened later. */
  get knownZxid(): bigint {
    return BigInt(this.#knownZxid);
  }

  /** The deadline of an operation that begins now. */
  deadline(): number {
    return performance.now() + this.#timeoutMs;
  }

  /** The deadline of a read that has waited for others. Throws if the server has been silent for too long. */
  extend(asked: ZnodeOperation, deadline: number, answeredAt: number): number {
    const later = Math.max(deadline, answeredAt + this.#timeoutMs);
    if (later <= performance.now() && this.#connection.state === 'connected')
      throw timeoutError(asked, this.#timeoutMs);
    return later;
  }

  /**
   * Returns what `convert` makes of the answer. Rejects if the request fails. Nearly every request is answered at the
   * first attempt, so that one needs only a single promise.
   */
  requireAnswer<Answer, Result>(request: Request<Answer>, convert: (answer: Answer) => Result): Promise<Result> {
    if (this.#connection.state !== 'connected' || this.#log) return this.#insist(request, convert);
    return new Promise((resolve, reject) => {
      this.#connection.request<Answer>(request.send, request.deadline, (code, answer) => {
        if (code !== 0 || answer === undefined) {
          resolve(this.#insist(request, convert, { reply: code === undefined ? undefined : { code, answer } }));
          return;
        }
        try {
          this.#note(answer);
          resolve(convert(answer));
        } catch (error) {
          const reason = error as Error;
          reject(reason);
        }
      });
    });
  }

  async #insist<Answer, Result>(
    request: Request<Answer>,
    convert: (answer: Answer) => Result,
    first?: FirstAttempt<Answer>,
  ): Promise<Result> {
    const { code, answer } = await this.send(request, first);
    if (code !== 0 || answer === undefined) throw codeError(code, request);
    return convert(answer);
  }

  /** Returns any reply of the server, including errors. Rejects if there is no reply. */
  async send<Answer>(request: Request<Answer>, first?: FirstAttempt<Answer>): Promise<FinalReply<Answer>> {
    const { deadline, send, isWrite, lookUp, checkSize } = request;
    let known = first;
    let mayBeDone = false;
    let wasRepeated = false;
    for (let attempt = 1; ; attempt += 1) {
      const isConnected =
        known !== undefined || this.#connection.state === 'connected' || (await this.#connection.connected(deadline));
      if (!isConnected) throw this.#unconnected(request, mayBeDone);
      if (mayBeDone && checkSize) await waitAtMost(Math.max(0, deadline - performance.now()), checkSize());
      if (mayBeDone && lookUp) {
        const found = await this.#lookUp(request, lookUp);
        if (found !== 'not-applied') return { code: 0, answer: found.answer, wasRepeated };
        mayBeDone = false;
      }
      const logEnd = this.#log?.(`${request.verb} ${request.path}`);
      const reply = known ? known.reply : await this.#connection.ask(send, deadline);
      logEnd?.(reply ? `code ${reply.code}` : 'no answer');
      known = undefined;
      if (reply === undefined || OVER.includes(reply.code))
        throw this.#unanswered(request, reply?.code === NOT_SENT && !mayBeDone);
      if (!LOST.includes(reply.code) && !NOT_EXECUTED.includes(reply.code)) {
        this.#note(reply.answer);
        return { ...reply, wasRepeated };
      }
      if (LOST.includes(reply.code)) {
        mayBeDone = isWrite ?? false;
        wasRepeated = true;
      }
      await sleep(backoffMs(attempt, FIRST_PAUSE_MS, LONGEST_PAUSE_MS));
    }
  }

  /** Waits until the server has caught up with the leader, and ignores the reply otherwise. */
  async catchUp(asked: ZnodeOperation, deadline: number): Promise<void> {
    const { verb, path } = asked;
    await this.send({ verb, path, deadline, send: (client, done) => client.sync(path, done) });
  }

  async #lookUp<Answer>(
    request: Request<Answer>,
    lookUp: () => Promise<LookupResult<Answer>>,
  ): Promise<{ answer: Answer } | 'not-applied'> {
    let found: LookupResult<Answer>;
    try {
      await this.catchUp(request, request.deadline);
      found = await lookUp();
    } catch (error) {
      if (!(error instanceof ZkdError)) throw error;
      throw sessionError(error.details.reason as SessionReason, request, { outcome: 'unknown' });
    }
    if (found === 'unknown') throw sessionError('connection-lost', request, { outcome: 'unknown' });
    return found;
  }

  #unconnected(request: Request<unknown>, mayBeDone: boolean): ZkdError {
    const outcome = outcomeOf(request, !mayBeDone);
    return sessionError(this.#connection.endReason ?? 'connection-lost', request, { ...outcome, ...this.#endCause() });
  }

  #unanswered(request: Request<unknown>, isNotSent: boolean): ZkdError {
    const outcome = outcomeOf(request, isNotSent);
    const { endReason } = this.#connection;
    return endReason === undefined
      ? timeoutError(request, this.#timeoutMs, outcome.outcome)
      : sessionError(endReason, request, { ...outcome, ...this.#endCause() });
  }

  /** Returns what is known about the end of the session besides its reason. */
  #endCause(): { readonly why?: string; readonly suggestion?: Suggestion } {
    const { saslProblem } = this.#connection;
    return saslProblem === undefined ? {} : SASL_PROBLEMS[saslProblem];
  }

  #note(answer: unknown): void {
    const stat = (answer as { readonly stat?: RawStat } | undefined)?.stat;
    for (const zxid of stat ? [stat.czxid, stat.mzxid, stat.pzxid] : [])
      if (zxid > this.#knownZxid) this.#knownZxid = zxid;
  }
}

function outcomeOf({ isWrite }: Request<unknown>, isNotApplied: boolean): { outcome?: Outcome } {
  return isWrite ? { outcome: isNotApplied ? 'not-applied' : 'unknown' } : {};
}
