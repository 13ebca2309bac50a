/**
 * Follows the ensemble's status for all tabs. It also keeps recent metrics, because ZooKeeper has no history of them.
 */
import { EventEmitter, once } from 'node:events';
import {
  checkExternalServers,
  checkStatus,
  watchStatus,
  type StatusCheck,
  type StatusResult,
} from '../cluster/index.js';
import { retryUntilAborted } from '../runtime/async/retry-during-outage.js';
import type { UiContext } from './context.js';

export interface Sample {
  readonly timeMs: number;
  /** The epoch that has started since the previous sample, or null. */
  readonly newEpoch: number | null;
  /** The metrics by member id. `requests` is a rate per second. */
  readonly members: Readonly<Record<number, Readonly<Record<'latency' | 'requests' | 'connections', number | null>>>>;
}

const POLL_INTERVAL_MS = 1000;
const MAX_SAMPLES = 900;

export class StatusMonitor {
  readonly samples: Sample[] = [];
  /** Increases whenever the status changes, except for changes that affect only its counters. */
  revision = 0;
  readonly #events = new EventEmitter().setMaxListeners(0);
  #latest: { readonly status: StatusResult } | { readonly error: unknown } | undefined;
  #received = new Map<number, number | undefined>();
  #epoch: number | null = null;

  async run({ managedCluster, probe, connection }: UiContext, signal: AbortSignal): Promise<void> {
    let view: StatusCheck['view'] = { members: [] };
    const check = async (after?: StatusCheck['view']): Promise<StatusCheck> => {
      const checked = managedCluster
        ? await checkStatus(managedCluster.engine, managedCluster.name, probe, after)
        : await checkExternalServers(await connection(), { probe, after, signal });
      view = checked.view;
      return checked;
    };
    const onOutage = (error: unknown): void => {
      this.#latest = { error };
      this.#events.emit('update');
    };
    await retryUntilAborted({ signal, isOutage: () => true, onOutage }, async (recovered) => {
      for await (const update of watchStatus(check, { intervalMs: POLL_INTERVAL_MS, signal, until: signal })) {
        recovered();
        if (update.kind === 'back') continue;
        this.#latest = update;
        if (update.kind === 'status') {
          this.#addSample(update.status, view);
          if (update.isNew) this.revision += 1;
        }
        this.#events.emit('update');
      }
    });
  }

  async read(signal: AbortSignal): Promise<StatusResult> {
    while (!this.#latest) await this.next(signal);
    if ('error' in this.#latest) throw this.#latest.error;
    return this.#latest.status;
  }

  async next(signal: AbortSignal): Promise<void> {
    await once(this.#events, 'update', { signal });
  }

  #addSample({ cluster: { epoch, members } }: StatusResult, view: StatusCheck['view']): void {
    const timeMs = Date.now();
    const seconds = (timeMs - (this.samples.at(-1)?.timeMs ?? 0)) / 1000;
    const received = new Map(view.members.map(({ id, health }) => [id, health.status?.received]));
    const metrics = members.map(({ id, latencyMs, connections }) => {
      // A server's counter restarts at 0 after each election, which makes the difference negative.
      const count = (received.get(id) ?? NaN) - (this.#received.get(id) ?? NaN);
      const requests = count >= 0 ? Math.round(count / seconds) : null;
      return [id, { latency: latencyMs?.avg ?? null, connections, requests }] as const;
    });
    const newEpoch = this.#epoch !== null && epoch !== this.#epoch ? epoch : null;
    this.samples.push({ timeMs, newEpoch, members: Object.fromEntries(metrics) });
    if (this.samples.length > MAX_SAMPLES) this.samples.shift();
    this.#received = received;
    this.#epoch = epoch ?? this.#epoch;
  }
}
