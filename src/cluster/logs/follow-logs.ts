/**
 * Follows the logs of all containers of an ensemble. Each running container has one reader. A reader that ends while
 * its container is still running is reopened, and a container that replaces another gets a new reader. Engine events
 * only make zkd notice changes sooner: the containers are also listed every few seconds, so a missed event does no
 * harm.
 */
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { hasCode, hasReason } from '../../errors.js';
import type { Clock } from '../../runtime/async/retry-until.js';
import { LogPosition } from '../../runtime/text/log-position.js';
import type { LogQueue } from './log-queue.js';
import { LABEL } from '../model/names.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

export interface FollowOptions {
  readonly engine: Engine;
  readonly name: string;
  readonly isSelected: (member: number) => boolean;
  readonly since: string | undefined;
  /** How far each log was read, by container id. New containers are read from the beginning. */
  readonly positions: Map<string, LogPosition>;
  readonly queue: LogQueue;
  readonly clock: Clock;
  readonly onEngineAvailability: (isAvailable: boolean) => void;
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

export class LogFollower {
  readonly #options: FollowOptions;
  readonly #stop = new AbortController();
  readonly #readers = new Map<string, Promise<void>>();
  /** Containers that may have log lines no reader has seen. */
  readonly #unread = new Set<string>();
  readonly #failures = new Map<string, number>();
  #failure: Error | undefined;
  #interruptWait: () => void = () => undefined;
  #isWoken = false;
  #isEngineAvailable = true;
  #running: Promise<void> | undefined;

  constructor(options: FollowOptions) {
    this.#options = options;
  }

  /**
   * Follows the logs until the ensemble is removed, `signal` aborts or {@link stop} is called; then closes the queue.
   */
  run(signal: AbortSignal): Promise<void> {
    const stop = (): void => void this.stop();
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    this.#running = this.#run().finally(() => signal.removeEventListener('abort', stop));
    return this.#running;
  }

  /** Stops all readers. */
  async stop(): Promise<void> {
    this.#stop.abort();
    this.#options.queue.close();
    this.#wake();
    // The caller of `run` handles its error.
    await Promise.allSettled([this.#running]);
  }

  async #run(): Promise<void> {
    const { queue, clock, positions } = this.#options;
    for (const id of positions.keys()) this.#unread.add(id);
    const watching = this.#watchEvents();
    let goneAt: number | undefined;
    try {
      while (!this.#stop.signal.aborted) {
        const containers = await this.#listContainers();
        if (containers) this.#forgetRemoved(containers);
        for (const container of containers ?? []) this.#openReader(container);
        if (this.#failure !== undefined) throw this.#failure;
        goneAt = containers?.length === 0 ? (goneAt ?? clock.now()) : undefined;
        const goneForMs = goneAt === undefined ? 0 : clock.now() - goneAt;
        if (goneForMs >= REMOVED_AFTER_MS) break;
        const intervalMs = containers ? MAX_POLL_INTERVAL_MS : RECONNECT_INTERVAL_MS;
        await this.#waitForChange(goneAt === undefined ? intervalMs : REMOVED_AFTER_MS - goneForMs);
      }
      // The ensemble was removed. Let the readers finish first.
      await Promise.all(this.#readers.values());
    } finally {
      this.#stop.abort();
      queue.close();
      await Promise.all([watching, ...this.#readers.values()]);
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
      if (!this.#stop.signal.aborted) this.#setEngineAvailable(false);
      return undefined;
    }
  }

  #setEngineAvailable(isAvailable: boolean): void {
    if (isAvailable === this.#isEngineAvailable) return;
    this.#isEngineAvailable = isAvailable;
    this.#options.onEngineAvailability(isAvailable);
  }

  /** Drops the state of removed containers. They never come back, because a new container has a new id. */
  #forgetRemoved(containers: readonly ContainerSummary[]): void {
    const existing = new Set(containers.map(({ id }) => id));
    const isGone = (id: string): boolean => !existing.has(id) && !this.#readers.has(id);
    for (const id of [...this.#options.positions.keys()].filter(isGone)) this.#options.positions.delete(id);
    for (const id of [...this.#unread].filter(isGone)) this.#unread.delete(id);
  }

  #openReader({ id, labels, state }: ContainerSummary): void {
    const member = Number(labels[LABEL.member]);
    const isUnread = this.#unread.has(id) || !this.#options.positions.has(id);
    if (!this.#options.isSelected(member) || this.#readers.has(id) || !(isUnread || state === 'running')) return;
    this.#unread.delete(id);
    const reader = this.#read(id, member)
      .then(() => void this.#failures.delete(id))
      .catch((error: unknown) => this.#handleReadError(id, error))
      .finally(() => {
        this.#readers.delete(id);
        this.#wake();
      });
    this.#readers.set(id, reader);
  }

  /** Follows the log until the container stops, then reads once more to get lines that were missed at the end. */
  async #read(id: string, member: number): Promise<void> {
    const { engine, positions, queue, since: start } = this.#options;
    const position = positions.get(id) ?? new LogPosition();
    positions.set(id, position);
    for (const follow of [true, false]) {
      const since = position.since ?? start;
      position.reopen();
      for await (const line of engine.logs(id, {
        follow,
        signal: this.#stop.signal,
        since,
      })) {
        if (position.isNew(line)) await queue.put({ ...line, member });
      }
    }
  }

  #handleReadError(id: string, error: unknown): void {
    if (hasReason(error, 'no-such-container')) return;
    this.#unread.add(id);
    if (hasCode(error, 'engine-unavailable')) return;
    const failures = (this.#failures.get(id) ?? 0) + 1;
    this.#failures.set(id, failures);
    if (failures >= MAX_FAILURES) this.#failure = error instanceof Error ? error : new Error(String(error));
  }

  async #watchEvents(): Promise<void> {
    const { engine, name, clock, positions } = this.#options;
    const { signal } = this.#stop;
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
    const { clock } = this.#options;
    const { signal } = this.#stop;
    await clock.sleep(Math.min(MIN_POLL_INTERVAL_MS, maxMs), signal).catch(ignoreWakeUp);
    if (!this.#isWoken && !signal.aborted) {
      const woken = new AbortController();
      this.#interruptWait = () => woken.abort();
      await clock.sleep(Math.max(0, maxMs - MIN_POLL_INTERVAL_MS), woken.signal).catch(ignoreWakeUp);
    }
    this.#isWoken = false;
  }
}
