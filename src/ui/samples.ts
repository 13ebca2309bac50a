/** Keeps the recent metrics of the members, because ZooKeeper has no history of them. Pure. */
import type { Member } from '../servers/health/index.js';
import type { MemberLoad } from '../operations/top/index.js';

export type Metric = 'requestsPerSecond' | 'readLatencyMs' | 'writeLatencyMs' | 'connections';

/** The metrics of one interval. A metric is null, or its member is missing, if it is unknown. */
export interface Sample {
  /** The end of the interval. */
  readonly timeMs: number;
  /** The epoch that has started since the previous sample, or null. */
  readonly newEpoch: number | null;
  /** The metrics by the ids that the members have in the status. */
  readonly members: Readonly<Record<number, Pick<MemberLoad, Metric>>>;
}

interface KnownCluster {
  readonly epoch: number | null;
  readonly members: readonly Pick<Member, 'id' | 'address'>[];
}

const HISTORY_MS = 15 * 60_000;

export class SampleHistory {
  samples: readonly Sample[] = [];
  #epoch: number | null = null;

  /** Adds a sample. Without any loads, it is a gap in the charts. */
  add(timeMs: number, loads: readonly MemberLoad[], cluster: KnownCluster | undefined): void {
    const entries = loads.flatMap(({ id, address, requestsPerSecond, readLatencyMs, writeLatencyMs, connections }) => {
      // The status also numbers the servers that do not report an id.
      const memberId = cluster?.members.find((member) => member.address === address)?.id ?? id;
      return memberId === null
        ? []
        : [[memberId, { requestsPerSecond, readLatencyMs, writeLatencyMs, connections }] as const];
    });
    const epoch = cluster?.epoch ?? this.#epoch;
    const newEpoch = this.#epoch !== null && epoch !== this.#epoch ? epoch : null;
    const recent = this.samples.filter((sample) => sample.timeMs > timeMs - HISTORY_MS && sample.timeMs < timeMs);
    this.samples = [...recent, { timeMs, newEpoch, members: Object.fromEntries(entries) }];
    this.#epoch = epoch;
  }
}
