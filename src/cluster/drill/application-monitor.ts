/**
 * Watches the sessions of the application during one scenario. The servers do not know which process owns a session,
 * so every client counts except the drill's own writers and probes.
 */
import { measureInterval, Metrics, parseConnections } from '../../zookeeper/index.js';
import type { Writers } from './writers.js';

/** Sends a four-letter word to the members, except those in `skipped`. Returns the responses that arrive. */
export type MemberQuery = (
  word: string,
  options?: QueryOptions,
) => Promise<readonly { readonly member: number; readonly text: string }[]>;

export interface QueryOptions {
  readonly skipped?: readonly number[];
  readonly signal?: AbortSignal;
}

/**
 * Which sessions existed: at least one that was opened after the tested command had started (`new`), only older ones
 * (`old`), or none.
 */
export type Presence = 'new' | 'old' | 'none';

/** After this many short sessions, a client counts as one that keeps opening short sessions. */
const MIN_SHORT_SESSIONS = 3;

export class ApplicationMonitor {
  readonly #query: MemberQuery;
  readonly #writers: Pick<Writers, 'sessions' | 'isQuietSince'>;
  readonly #oldSessions = new Set<string>();
  readonly #knownSessions = new Set<string>();
  readonly #sessionsDuringFault = new Set<string>();
  #lastPoll: readonly string[] = [];
  #samples = new Map<number, Metrics>();
  /** How many new sessions the servers counted in each phase. Polling would miss those that last only milliseconds. */
  readonly #openedCounts = { before: 0, during: 0, after: 0 };

  constructor(query: MemberQuery, writers: Pick<Writers, 'sessions' | 'isQuietSince'>) {
    this.#query = query;
    this.#writers = writers;
  }

  get hasOldSessions(): boolean {
    return this.#oldSessions.size > 0;
  }

  /** Whether a client has opened sessions before the fault. */
  get hasConnected(): boolean {
    return this.#openedCounts.before > 0;
  }

  /** Which sessions existed during the fault. */
  get presence(): Presence {
    // A server lists a session before its writer learns the id, so the writers' sessions are filtered out again here.
    const sessions = [...this.#sessionsDuringFault].filter((session) => !this.#writers.sessions.has(session));
    if (this.#openedCounts.during > 0 || sessions.some((session) => !this.#oldSessions.has(session))) return 'new';
    return sessions.length > 0 ? 'old' : 'none';
  }

  /** Records the sessions that already exist. Must be called before the command starts. */
  async recordOldSessions(): Promise<void> {
    for (const { text } of await this.#query('cons'))
      for (const { session } of parseConnections(text))
        if (!this.#writers.sessions.has(session)) this.#oldSessions.add(session);
    for (const session of this.#oldSessions) this.#knownSessions.add(session);
    await this.restartCount();
  }

  /** Returns whether a new session has lasted since the last poll, or a client keeps opening short ones. */
  async pollBeforeFault(): Promise<boolean> {
    const sessions = await this.#listSessions();
    const isLasting = sessions.some((session) => !this.#oldSessions.has(session) && this.#lastPoll.includes(session));
    this.#lastPoll = sessions;
    this.#openedCounts.before += await this.#countOpened();
    return isLasting || this.#openedCounts.before >= MIN_SHORT_SESSIONS;
  }

  /** Records the sessions right before the fault. Later, paused members and members in an election list no sessions. */
  async recordStartOfFault(): Promise<void> {
    await this.restartCount();
    this.addSessions(await this.#listSessions());
  }

  async pollDuringFault(options: QueryOptions): Promise<void> {
    this.addSessions(await this.#listSessions(options));
    this.#openedCounts.during += await this.#countOpened(options);
  }

  /** Records sessions that are known to have existed during the fault. */
  addSessions(sessions: readonly string[]): void {
    for (const session of sessions) this.#sessionsDuringFault.add(session);
  }

  /** Returns whether a client keeps opening short sessions after the fault. */
  async pollAfterFault(): Promise<boolean> {
    this.#openedCounts.after += await this.#countOpened();
    return this.#openedCounts.after >= MIN_SHORT_SESSIONS;
  }

  /** Ignores the sessions that were opened since the last poll, because zkd's probes are among them. */
  async restartCount(): Promise<void> {
    await this.#countOpened();
  }

  async #listSessions(options?: QueryOptions): Promise<string[]> {
    const connections = (await this.#query('cons', options)).flatMap(({ text }) => parseConnections(text));
    const sessions = connections
      // A connection without an operation has either reconnected, or is still waiting for its session.
      .filter(({ session, lastOperation }) => lastOperation !== null || this.#knownSessions.has(session))
      .filter(({ session, lastOperation }) => lastOperation !== 'CLOS' && !this.#writers.sessions.has(session))
      .map(({ session }) => session);
    for (const session of sessions) this.#knownSessions.add(session);
    return sessions;
  }

  /** Returns how many sessions were requested since the last call, on members to which no writer has connected. */
  async #countOpened(options?: QueryOptions): Promise<number> {
    const requestedAtMs = performance.now();
    const responses = await this.#query('mntr', options);
    const time = { requestedAtMs, receivedAtMs: performance.now() };
    const earlierSamples = this.#samples;
    this.#samples = new Map(responses.map(({ member, text }) => [member, new Metrics(text, time)]));
    let opened = 0;
    for (const [member, sample] of this.#samples) {
      const earlier = earlierSamples.get(member);
      if (!earlier || !this.#writers.isQuietSince(member, earlier.time.requestedAtMs)) continue;
      const interval = measureInterval(earlier, sample);
      const requests = interval?.increase('connection_request_count') ?? 0;
      const reconnections = interval?.increase('connection_revalidate_count') ?? 0;
      opened += Math.max(0, requests - reconnections);
    }
    return opened;
  }
}
