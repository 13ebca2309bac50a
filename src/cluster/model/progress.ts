/**
 * Defines the progress record, which stores the last transactions that an ensemble is known to have committed
 * (ADR 5). Each member has a copy that describes all members, so it survives the loss of single volumes. Pure.
 */
import { newerFormatError, parseStoredObject } from '../../runtime/stored-format.js';
import { isNewBeginning } from '../../zookeeper/files/index.js';
import { epochOf } from '../../zookeeper/index.js';
import { memberIds } from './members.js';
import { PROGRESS_FILE } from './names.js';
import type { EnsembleRecord } from './record.js';

const VERSION = 1;
const ZXID = /^0x[0-9a-f]{1,16}$/;

export interface MemberProgress {
  /** A committed transaction that the member had applied, in hex. */
  readonly zxid: string;
  /** The files that the member needed to reach `zxid`: the newest snapshot, and the logs in order. */
  readonly snapshot: string | null;
  readonly logs: readonly string[];
  /** The identity of the server's process. As long as that process runs, the data is in its memory. */
  readonly process: string;
  /** Set if that process started from files with a gap, so that its in-memory data is incomplete too. */
  readonly hasGap?: true;
}

/** A data loss: a member started without some committed transactions, and then served its data. */
export interface Loss {
  readonly member: number;
  /** The zxid that the member started with, in hex, or null if it is unknown. */
  readonly zxid: string | null;
}

/** Shows that a recovery is not finished. Data in a new epoch supersedes it. */
interface RecoveryMark {
  /** The highest epoch that was known at its start. */
  readonly epoch: number;
  /** The member that the user has chosen, if any. */
  readonly source?: number;
  /** The write that selects the chosen branch of that member's data, in hex. */
  readonly branch?: string;
}

export interface Progress {
  readonly version: number;
  readonly ensemble: string;
  /** The revision of the record. If copies differ, the one with the highest revision is valid. */
  readonly revision: number;
  /** The time of the record, by the engine's clock. */
  readonly recordedAt: string;
  readonly members: Readonly<Record<number, MemberProgress>>;
  /** A data loss, which stays in the record until the user accepts it. */
  readonly loss?: Loss;
  readonly recovery?: RecoveryMark;
  /**
   * The last zxid at which all voters had the same data, in hex. A member that has received a snapshot from a leader
   * since then does not count toward a majority when the members' data is compared.
   */
  readonly agreedZxid?: string;
  /**
   * The members whose data differed from that of a majority. The list is cleared when all voters have the same data
   * again.
   */
  readonly suspects?: readonly number[];
  /** The members that may have had a write error. They stay in the list until their checksums are found intact. */
  readonly unverified?: readonly number[];
}

export const emptyProgress = (ensemble: string, revision: number): Progress => ({
  version: VERSION,
  ensemble,
  revision,
  recordedAt: new Date(0).toISOString(),
  members: {},
});

export const formatProgress = (progress: Progress): string => `${JSON.stringify(progress)}\n`;

/** Returns whether a copy was written by a newer zkd, and so must not be overwritten. */
export const isNewerProgress = (copy: Uint8Array | string): boolean =>
  newerFormatError(PROGRESS_FILE, { version: parseStoredObject(copy)?.['version'], known: VERSION }) !== undefined;

/**
 * Returns the progress record with the highest revision, without the entries of former members. Ignores copies that are
 * damaged or belong to another ensemble. Returns undefined if no copy is left, or if a newer zkd has written one.
 */
export function latestProgress(copies: readonly (Uint8Array | string)[], record: EnsembleRecord): Progress | undefined {
  if (copies.some(isNewerProgress)) return undefined;
  const [latest] = copies
    .map((copy): unknown => parseStoredObject(copy))
    .filter(isProgress)
    .filter(({ ensemble }) => ensemble === record.ensemble)
    .sort((a, b) => b.revision - a.revision);
  if (!latest) return undefined;
  const ids = memberIds(record);
  const members = Object.entries(latest.members).filter(([id]) => ids.includes(Number(id)));
  return { ...latest, members: Object.fromEntries(members) };
}

function isProgress(stored: unknown): stored is Progress {
  const { revision, recordedAt, members } = (stored ?? {}) as Partial<Record<keyof Progress, unknown>>;
  if (!Number.isInteger(revision) || Number.isNaN(Date.parse(String(recordedAt)))) return false;
  return typeof members === 'object' && members !== null && Object.values(members).every(isMemberProgress);
}

function isMemberProgress(stored: unknown): boolean {
  const { zxid, snapshot, logs } = (stored ?? {}) as Partial<Record<keyof MemberProgress, unknown>>;
  const hasLogs = Array.isArray(logs) && logs.every((name) => typeof name === 'string');
  return hasLogs && ZXID.test(String(zxid)) && (snapshot === null || typeof snapshot === 'string');
}

/** Returns the last zxid that is known to be committed, or 0 if there is none. */
export const committedZxid = ({ members }: Progress): bigint =>
  Object.values(members).reduce((last, { zxid }) => (BigInt(zxid) > last ? BigInt(zxid) : last), 0n);

/** How often a record is rewritten if only its zxids have changed. */
export const REFRESH_INTERVAL_MS = 60_000;

/** Returns whether `stored` is recent, and `next` differs from it only in its zxids. */
export function isMinorUpdate(stored: Progress, next: Progress): boolean {
  const essentials = ({ members, loss, suspects, unverified, agreedZxid }: Progress): string => {
    const files = Object.entries(members).map(([id, member]) => [id, { ...member, zxid: undefined }]);
    return JSON.stringify({ files, loss, suspects, unverified, hasAgreed: agreedZxid !== undefined });
  };
  const isRecent = Date.parse(next.recordedAt) - Date.parse(stored.recordedAt) < REFRESH_INTERVAL_MS;
  return isRecent && essentials(stored) === essentials(next);
}

export const lastEpochOf = (progress: Progress): number =>
  Math.max(epochOf(committedZxid(progress)), progress.recovery?.epoch ?? 0);

/** Returns whether data of this epoch comes from a restore or a recovery that happened after the record was written. */
export const isSuperseded = (progress: Progress, epoch: number): boolean =>
  isNewBeginning(lastEpochOf(progress), epoch);

/** Returns the next revision, which shows that a recovery has started. */
export const withRecovery = (progress: Progress, recovery: RecoveryMark): Progress => ({
  ...progress,
  revision: progress.revision + 1,
  recovery,
});

/**
 * Returns the record with which a recovered ensemble starts. Its revision is above that of any {@link withRecovery} of
 * the same record.
 */
export const afterRecovery = ({ ensemble, revision }: Progress): Progress => emptyProgress(ensemble, revision + 2);

/** Returns whether the ensemble must not start or change before a recovery. */
export const needsRecovery = (progress: Progress | undefined): boolean =>
  progress?.loss !== undefined || progress?.recovery !== undefined;
