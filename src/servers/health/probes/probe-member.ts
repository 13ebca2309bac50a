/**
 * Queries the members' state over their client ports, without using the container's health check. Evaluating that state
 * is left to the callers.
 */
import { hasReason, type ZkdError } from '../../../errors.js';
import type { ProbeFailure } from '../../../reasons.js';
import {
  epochOf,
  parseMonitor,
  parseServerConfiguration,
  parseServerStatus,
  tlsProblemOf,
  downCauseOf,
  type Address,
  type FourLetterProbe,
  type ServerConfiguration,
  type ServerStatus,
  type Role,
  type ServerList,
} from '../../../zookeeper/index.js';
import { readLearnerCounts, type LearnerCounts } from './learners.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export interface ProbeTarget {
  readonly id: number;
  readonly role: Role;
  readonly address: Address;
}

export interface MemberHealth {
  readonly id: number;
  readonly role: Role;
  /** Why the server did not report its status, or null if it did. */
  readonly probeFailure: ProbeFailure | null;
  /** Why the TLS connection failed, if that is known. The text completes "it ...". */
  readonly tlsProblem?: string;
  /** Why the server is down, if its tunnel or its pod shows that. */
  readonly downCause?: string;
  readonly status: ServerStatus | null;
  readonly epoch: number | null;
  /** The members that the server lists; null if unknown. */
  readonly servers: ServerList | null;
  /** The version of that list, in hex; null if unknown. */
  readonly serversVersion: string | null;
  /** The id the server reports for itself; null for a standalone server or if unknown. */
  readonly serverId: number | null;
  readonly folderSizes?: ServerConfiguration['folderSizes'];
  /** The number of followers that are in sync with the server, if it is the leader. */
  readonly syncedFollowers: number | null;
  /** The counts of the server's learners, if it is a leader or serves observers. */
  readonly learners?: LearnerCounts;
  /**
   * How often the server's digest has differed from the leader's since the server started, or null if the server does
   * not report that.
   */
  readonly mismatches: number | null;
  /** The expiry time of the certificate that the server presented, in ISO 8601 format. */
  readonly expiresAt?: string;
  /** Set if a server that was queried over TLS reports that it also accepts clients without TLS. */
  readonly hasPlainPort?: true;
}

export interface ProbeOptions {
  readonly probe: FourLetterProbe;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

const MISMATCHES_KEY = 'zk_digest_mismatches_count';

const PROBE_FAILURES: readonly ProbeFailure[] = [
  'port-closed',
  'closed',
  'silent',
  'not-serving',
  'not-whitelisted',
  'certificate-expired',
  'tls-failed',
];

/** Converts the error of a failed query to the state of the server. Rethrows errors that do not come from ZooKeeper. */
function probeFailureOf(error: unknown): ProbeFailure {
  if (!isProbeFailure(error)) throw error;
  return error.details.reason as ProbeFailure;
}

const isProbeFailure = (error: unknown): error is ZkdError => hasReason(error, ...PROBE_FAILURES);

/** Sends `srvr`, and returns the status or the reason why there is none. */
async function queryStatus(
  probe: FourLetterProbe,
  address: Address,
  options: Omit<ProbeOptions, 'probe'>,
): Promise<Pick<MemberHealth, 'probeFailure' | 'status' | 'tlsProblem' | 'downCause' | 'expiresAt'>> {
  const certificate: { expiresAt?: string } = {};
  const onCertificate = (expiry: Date): void => {
    certificate.expiresAt = expiry.toISOString();
  };
  let text: string;
  try {
    text = await probe(address, 'srvr', { ...options, onCertificate });
  } catch (error) {
    return {
      probeFailure: probeFailureOf(error),
      status: null,
      tlsProblem: tlsProblemOf(error),
      downCause: downCauseOf(error),
      ...certificate,
    };
  }
  return { probeFailure: null, status: parseServerStatus(text), ...certificate };
}

/** Doubles a timeout for an address with TLS, because on a busy server the handshake takes longer than the response. */
export const probeTimeoutOf = (address: Address | undefined, timeoutMs: number): number =>
  address?.tls ? 2 * timeoutMs : timeoutMs;

/** Sends `srvr` and the four-letter words in `words` to one member, and returns what it reports. */
export async function probeMember(
  { id, role, address }: ProbeTarget,
  { probe, timeoutMs, signal }: ProbeOptions,
  words: readonly ('mntr' | 'conf')[] = ['mntr', 'conf'],
): Promise<MemberHealth> {
  const options = { timeoutMs: probeTimeoutOf(address, timeoutMs), signal };
  const response = await queryStatus(probe, address, options);
  const queryOptional = async (word: (typeof words)[number]): Promise<string> => {
    if (response.probeFailure === 'silent' || !words.includes(word)) return '';
    const ignoreFailure = ignoreError('The member is reported without this response', {
      fallback: '',
      only: isProbeFailure,
    });
    return probe(address, word, options).catch(ignoreFailure);
  };
  // The queries are sequential, because each connection counts in `srvr` and against `maxClientCnxns`.
  const monitorText = await queryOptional('mntr');
  const configurationText = await queryOptional('conf');
  const configuration = configurationText === '' ? null : parseServerConfiguration(configurationText);
  const monitor = parseMonitor(monitorText);
  const numberOf = (key: string): number | null => (monitor.has(key) ? Number(monitor.get(key)) : null);
  const zxid = response.status?.zxid ?? null;
  return {
    id,
    role,
    ...response,
    ...(address.tls && configuration?.hasPlainPort && { hasPlainPort: true }),
    ...(configuration?.folderSizes && { folderSizes: configuration.folderSizes }),
    epoch: zxid === null ? null : epochOf(zxid),
    servers: configuration && configuration.servers.size > 0 ? configuration.servers : null,
    serversVersion: configuration?.version ?? null,
    serverId: configuration && configuration.servers.size > 0 ? configuration.serverId : null,
    syncedFollowers: numberOf('zk_synced_followers'),
    learners: readLearnerCounts(monitor),
    mismatches: numberOf(MISMATCHES_KEY),
  };
}

/** Returns whether a server has counted a digest mismatch, with a single query. Returns false if that fails. */
export async function hasCountedMismatch(
  address: Address,
  { probe, timeoutMs, signal }: ProbeOptions,
): Promise<boolean> {
  const text = await probe(address, 'mntr', { timeoutMs: probeTimeoutOf(address, timeoutMs), signal }).catch(
    ignoreError('Other checks report the failure', { fallback: '', only: isProbeFailure }),
  );
  return Number(parseMonitor(text).get(MISMATCHES_KEY)) > 0;
}

/** Returns whether a server is part of a quorum, using a single query. Returns false if it has no address. */
export async function isServing(
  address: Address | undefined,
  { probe, timeoutMs, signal }: ProbeOptions,
): Promise<boolean> {
  if (!address) return false;
  try {
    return parseServerStatus(await probe(address, 'srvr', { timeoutMs, signal })).mode !== null;
  } catch (error) {
    if (isProbeFailure(error)) return false;
    throw error;
  }
}

/**
 * Returns whether the leader has not committed anything in its epoch yet. In that case, even a follower that is in sync
 * still has a zxid of an older epoch.
 */
const isFreshLeader = (leader: MemberHealth | undefined): boolean =>
  ((leader?.status?.zxid ?? 1n) & 0xffffffffn) === 0n;

/**
 * Returns a member's epoch. If the leader has not committed anything yet, the member's zxid is still from an older
 * epoch, so the leader's epoch is returned for a member that serves requests.
 */
export function effectiveEpoch(leader: MemberHealth | undefined, health: MemberHealth): number | null {
  if (leader && health.status?.mode && isFreshLeader(leader)) return leader.epoch;
  return health.epoch;
}

/** Returns the number of transactions by which a member is behind the leader, or null if that is unknown. */
export function lagBehind(leader: MemberHealth | undefined, health: MemberHealth): number | null {
  const memberZxid = health.status?.zxid ?? null;
  const leaderZxid = leader?.status?.zxid ?? null;
  if (memberZxid === null || leaderZxid === null) return null;
  if (health.epoch !== leader?.epoch) return isFreshLeader(leader) ? 0 : null;
  return memberZxid >= leaderZxid ? 0 : Number(leaderZxid - memberZxid);
}

/** Returns the health of a member that was not queried, because it is not running or zkd cannot reach it. */
export const unprobedHealth = (id: number, role: Role): MemberHealth => ({
  id,
  role,
  probeFailure: 'port-closed',
  status: null,
  epoch: null,
  servers: null,
  serversVersion: null,
  serverId: null,
  syncedFollowers: null,
  mismatches: null,
});

export const hasBadCertificate = ({ probeFailure }: MemberHealth): boolean =>
  probeFailure === 'certificate-expired' || probeFailure === 'tls-failed';
