/**
 * Finds the logs to follow while the containers of an ensemble change. A log that ends while its container is still
 * running is reopened, and so is that of a container that starts again. Engine events only make zkd notice changes
 * sooner: the containers are also listed every few seconds, so a missed event does no harm.
 */
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { hasCode, hasReason } from '../../errors.js';
import type { Clock } from '../../runtime/async/retry-until.js';
import { LogPosition } from '../../runtime/text/log-position.js';
import type { MemberLog } from '../../servers/log-streams/index.js';
import { LABEL } from '../model/names.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

interface ContainerLogsOptions {
  readonly engine: Engine;
  readonly name: string;
  readonly isSelected: (member: number) => boolean;
  readonly since: string | undefined;
  /** How far each log was read, by container id. New containers are read from the beginning. */
  readonly positions: Map<string, LogPosition>;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly onEngineAvailability?: (isAvailable: boolean) => void;
}

/** The minimum time between two polls, so that a container that exits immediately is not read in a tight loop. */
const MIN_POLL_INTERVAL_MS = 100;
/** The maximum time between two polls. */
const MAX_POLL_INTERVAL_MS = 5000;
/** The time between two attempts to reach an unavailable engine. */
const RECONNECT_INTERVAL_MS = 1000;
/**
 * The ensemble counts as removed after this time without any container. The delay keeps the logs streaming through a
 * `down` that is immediately followed by an `up`.
 */
const REMOVED_AFTER_MS = 5000;
/** The number of consecutive read errors that ends the command. A few are normal while a container is being removed. */
const MAX_FAILURES = 10;

const LIFECYCLE_ACTIONS = /^(?:create|start|die|destroy|rename)$/;

/** A pause rejects when it is ended early on purpose, which is not an error to log. */
const ignoreWakeUp = (): void => undefined;

export class ContainerLogs {
  readonly #options: ContainerLogsOptions;
  /** Containers whose log is being read. */
  readonly #open = new Set<string>();
  /** Containers that may have log lines no reader has seen. */
  readonly #unread = new Set<string>();
  readonly #failures = new Map<string, number>();
  #interruptWait: () => void = () => undefined;
  #isWoken = false;
  #isEngineAvailable = true;

  constructor(options: ContainerLogsOptions) {
    this.#options = options;
  }

  /** Yields each log that has to be read, until the ensemble is removed or the signal aborts. */
  async *find(): AsyncGenerator<MemberLog, void, undefined> {
    const { clock, positions, signal } = this.#options;
    for (const id of positions.keys()) this.#unread.add(id);
    signal.addEventListener('abort', () => this.#wake(), { once: true });
    const finished = new AbortController();
    const watching = this.#watchEvents(finished.signal);
    let goneAt: number | undefined;
    try {
      while (!signal.aborted) {
        const containers = await this.#listContainers();
        if (containers) this.#forgetRemoved(containers);
        for (const container of containers ?? []) if (this.#needsReading(container)) yield this.#read(container);
        goneAt = containers?.length === 0 ? (goneAt ?? clock.now()) : undefined;
        const goneForMs = goneAt === undefined ? 0 : clock.now() - goneAt;
        if (goneForMs >= REMOVED_AFTER_MS) break;
        const intervalMs = containers ? MAX_POLL_INTERVAL_MS : RECONNECT_INTERVAL_MS;
        await this.#waitForChange(goneAt === undefined ? intervalMs : REMOVED_AFTER_MS - goneForMs);
      }
    } finally {
      finished.abort();
      await watching;
    }
  }

  /** Lists the ensemble's containers. Returns undefined while the engine is unavailable. */
  async #listContainers(): Promise<ContainerSummary[] | undefined> {
    const { engine, name } = this.#options;
    try {
      const containers = await engine.listContainers({ [LABEL.cluster]: name });
      this.#setEngineAvailable(true);
      return containers.filter(({ labels }) => labels[LABEL.member] !== undefined);
    } catch (error) {
      if (!hasCode(error, 'engine-unavailable')) throw error;
      if (!this.#options.signal.aborted) this.#setEngineAvailable(false);
      return undefined;
    }
  }

  #setEngineAvailable(isAvailable: boolean): void {
    if (isAvailable === this.#isEngineAvailable) return;
    this.#isEngineAvailable = isAvailable;
    this.#options.onEngineAvailability?.(isAvailable);
  }

  /** Drops the state of removed containers. They never come back, because a new container has a new id. */
  #forgetRemoved(containers: readonly ContainerSummary[]): void {
    const existing = new Set(containers.map(({ id }) => id));
    const isGone = (id: string): boolean => !existing.has(id) && !this.#open.has(id);
    for (const id of [...this.#options.positions.keys()].filter(isGone)) this.#options.positions.delete(id);
    for (const id of [...this.#unread].filter(isGone)) this.#unread.delete(id);
  }

  #needsReading({ id, labels, state }: ContainerSummary): boolean {
    const { isSelected, positions } = this.#options;
    if (!isSelected(Number(labels[LABEL.member])) || this.#open.has(id)) return false;
    return state === 'running' || this.#unread.has(id) || !positions.has(id);
  }

  /** Follows the log until the container stops, then reads once more to get lines that were missed at the end. */
  async *#read({ id, labels }: ContainerSummary): MemberLog {
    const { engine, positions, signal } = this.#options;
    const member = Number(labels[LABEL.member]);
    const position = positions.get(id) ?? new LogPosition();
    positions.set(id, position);
    this.#unread.delete(id);
    this.#open.add(id);
    try {
      for (const follow of [true, false]) {
        const since = position.since ?? this.#options.since;
        position.reopen();
        for await (const line of engine.logs(id, { follow, signal, since }))
          if (position.isNew(line)) yield { ...line, member };
      }
      this.#failures.delete(id);
    } catch (error) {
      this.#handleReadError(id, error);
    } finally {
      this.#open.delete(id);
      this.#wake();
    }
  }

  #handleReadError(id: string, error: unknown): void {
    if (hasReason(error, 'no-such-container')) return;
    this.#unread.add(id);
    if (hasCode(error, 'engine-unavailable')) return;
    const failures = (this.#failures.get(id) ?? 0) + 1;
    this.#failures.set(id, failures);
    if (failures >= MAX_FAILURES) throw error;
  }

  async #watchEvents(signal: AbortSignal): Promise<void> {
    const { engine, name, clock, positions } = this.#options;
    while (!signal.aborted) {
      try {
        for await (const { type, action, id } of engine.events({ labels: { [LABEL.cluster]: name }, signal })) {
          if (type !== 'container' || !LIFECYCLE_ACTIONS.test(action)) continue;
          this.#unread.add(id);
          this.#wake();
        }
      } catch (error) {
        logIgnoredError('Polling continues, and detects whether the engine is unavailable', error);
      }
      for (const id of positions.keys()) this.#unread.add(id);
      await clock.sleep(RECONNECT_INTERVAL_MS, signal).catch(ignoreWakeUp);
    }
  }

  #wake(): void {
    this.#isWoken = true;
    this.#interruptWait();
  }

  /** Waits until something has changed, for at least `MIN_POLL_INTERVAL_MS` and at most `maxMs`. */
  async #waitForChange(maxMs: number): Promise<void> {
    const { clock, signal } = this.#options;
    await clock.sleep(Math.min(MIN_POLL_INTERVAL_MS, maxMs), signal).catch(ignoreWakeUp);
    if (!this.#isWoken && !signal.aborted) {
      const woken = new AbortController();
      this.#interruptWait = () => woken.abort();
      await clock.sleep(Math.max(0, maxMs - MIN_POLL_INTERVAL_MS), woken.signal).catch(ignoreWakeUp);
    }
    this.#isWoken = false;
  }
}
