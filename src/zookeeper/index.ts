/** The interface to ZooKeeper. Other modules import only from this file. */
export {
  sendFourLetterWord,
  counterOf,
  epochOf,
  isTransaction,
  formatHex,
  KEEPER_VERSION,
  parseMonitor,
  parsePairs,
  parseServerConfiguration,
  parseServerStatus,
  SERVING_MODES,
  tlsProblemOf,
  downCauseOf,
  hasMissedHost,
  type Address,
  type FourLetterProbe,
  type ServerConfiguration,
  type ServerStatus,
  type ServerTicks,
} from './four-letter-words.js';
export { countToleratedFailures, findIndispensable, isQuorum, quorumOf, type Membership } from './quorum.js';
import { withDebugLog } from '../runtime/debug.js';
import { formatServer } from './connect-string.js';
import type { Address, FourLetterProbe } from './four-letter-words.js';
import { queryWord } from './unanswered-words.js';
import type { OpenSession } from './port.js';
import type { RoundTrip, RoundTripOptions } from './round-trip.js';

export type * from './port.js';
export {
  canDumpBeSlow,
  describeScans,
  estimateHeapBytes,
  findListingWarning,
  isLargeTree,
  isScanSlow,
  LISTING_WORDS,
  MAX_HEAP_BYTES,
  type DataSize,
} from './job-cost.js';
export { measureInterval, Metrics, type MetricsInterval } from './metrics.js';
export { adviseWhitelist, extendWhitelist, KEEPER_WHITELIST_KEY, WHITELIST_KEY } from './whitelist.js';
export {
  findWalkObserver,
  observeWalks,
  type RunningWalk,
  type WalkListener,
  type WalkObserver,
} from './walk-observer.js';
export { kerberosCredential } from './kerberos-credential.js';
export { copyData, NULL_DATA } from './null-data.js';
export {
  digestId,
  formatAclEntry,
  isOpenAcl,
  isWorldReadable,
  maskDigests,
  isUnmaskedAcl,
  OPEN_ACL,
  parseAcl,
  parseAclEntry,
} from './acl.js';
export {
  formatConnectString,
  formatServer,
  parseConnectString,
  sharesServer,
  type ConnectTarget,
} from './connect-string.js';
export {
  checkAcl,
  MAX_TRANSACTION_BYTES,
  requestSize,
  stepSize,
  requestTooLargeError,
  transactionSize,
} from './session/request-checks.js';
export { sendProof } from './session-proof.js';
export { SET_SASL_PROVIDER, withManagedFipsAdvice } from './sasl-problems.js';
export { sequenceExhaustedError } from './sequence-exhausted.js';
export {
  compareSequence,
  hasExhaustedCounter,
  isExhaustedSequence,
  LAST_SEQUENCE,
  SEQUENCE_NUMBER,
  nextSequenceOf,
} from './sequence-numbers.js';
export {
  parseConnections,
  parseDump,
  parseWatches,
  type ClientConnection,
  type SessionDump,
} from './session-reports.js';
export { checkDepth } from './depth-limit.js';
export { checkPath, isValidPath, isWithin, joinPath, KEEPER_ROOT, nodeName, parentPath } from './paths.js';
export { readNextSequence } from './next-sequence.js';
export { isRejectedByKeeper } from './unanswered-words.js';

export type { RoundTrip, RoundTripOptions };

/** Probes one server, either with a four-letter word or with a test write that has to reach the server's leader. */
export interface ServerProbe extends FourLetterProbe {
  readonly roundTrip: (address: Address, options: RoundTripOptions) => Promise<RoundTrip>;
}

const sendLoggedWord: FourLetterProbe = (address, word, options) =>
  withDebugLog('zookeeper', `${word} ${formatServer(address)}`, queryWord(address, word, options));

async function runLoggedRoundTrip(address: Address, options: RoundTripOptions): Promise<RoundTrip> {
  const { roundTrip } = await import('./round-trip.js');
  return withDebugLog('zookeeper', `round trip ${formatServer(address)}`, roundTrip(address, options));
}

export const queryServer: ServerProbe = Object.assign(sendLoggedWord, { roundTrip: runLoggedRoundTrip });

/**
 * Opens a session. The client is loaded at the first call. `ZKD_CLIENT=zookeeper` selects the npm package `zookeeper`
 * instead of zkd's own client, except with a tunnel, which that package would bypass.
 */
export const openSession: OpenSession = async (options) => {
  const { openSessionWith } = await import('./session/connect.js');
  const { openProtocolClient } = await import('./protocol/open-protocol-client.js');
  const createKind =
    process.env['ZKD_CLIENT'] === 'zookeeper' && !options.tunnel
      ? (await import('./npm-client/index.js')).npmClient
      : () => ({ open: openProtocolClient });
  return withDebugLog(
    'zookeeper',
    `connect ${options.servers.map(formatServer).join()}`,
    openSessionWith(createKind, options),
  );
};
export { waitForCondition, type CheckResult, type Condition } from './wait-for-condition.js';
export { keepSession, type SessionSource } from './keep-session.js';
export { TLS_ONLY, NO_TLS, secureContextOf, ServerDownError } from './server-socket.js';
export { describeMissingChroot, describeMissingNode, RequestError, requiresTls } from './errors.js';
export {
  isWildcardHost,
  parseServerLine,
  parseServerList,
  type ServerList,
  type Role,
  type ListedServer,
} from './server-line.js';
export { listChildNames, unlessMissing } from './unless-missing.js';
export { withoutChroot } from './without-chroot.js';
