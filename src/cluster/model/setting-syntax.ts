/**
 * Lists how the server parses the settings for which it tolerates an invalid value. The lists are taken from the source
 * code of ZooKeeper 3.8.6, 3.9.5 and 3.10.0. Pure.
 */
import { isJavaProperty } from './server-settings.js';

export type Unit = 'bytes' | 'kilobytes' | 'milliseconds' | 'seconds';

/** A setting with two states. The server looks for the word of one state, and takes all others for the second state. */
export interface SwitchSyntax {
  readonly kind: 'switch';
  readonly on: string;
  readonly off: string;
  /** The state that the server looks for. */
  readonly recognized: 'on' | 'off';
  readonly ignoresCase: boolean;
}

export interface IntegerSyntax {
  readonly kind: 'integer';
  /** Whether the server uses Java's `decode`, which also reads hexadecimal and octal numbers. */
  readonly isDecoded: boolean;
  readonly bits: 32 | 64;
  readonly unit?: Unit;
  /** The server replaces a smaller number. */
  readonly minimum?: number;
}

export type Syntax =
  | SwitchSyntax
  | IntegerSyntax
  | { readonly kind: 'strict-boolean' }
  | { readonly kind: 'fraction' }
  | { readonly kind: 'compression' };

type SyntaxTable = readonly (readonly [Syntax, string])[];

/** `Boolean.getBoolean` and `Boolean.parseBoolean` */
const BOOLEAN: SwitchSyntax = { kind: 'switch', on: 'true', off: 'false', recognized: 'on', ignoresCase: true };
const EXACT_TRUE: SwitchSyntax = { ...BOOLEAN, ignoresCase: false };
const EXACT_YES: SwitchSyntax = { ...EXACT_TRUE, on: 'yes', off: 'no' };
/** `Integer.getInteger` */
const INTEGER: IntegerSyntax = { kind: 'integer', isDecoded: true, bits: 32 };
/** `Long.getLong` */
const LONG: IntegerSyntax = { ...INTEGER, bits: 64 };
/** `Integer.parseInt` */
const DECIMAL: IntegerSyntax = { ...INTEGER, isDecoded: false };

const TLS_SWITCHES = ['allowReverseDnsLookup', 'clientHostnameVerification', 'crl', 'hostnameVerification', 'ocsp'];

/** The settings that the server reads from Java properties, without the prefix `zookeeper.`. */
const PROPERTIES: SyntaxTable = [
  [
    BOOLEAN,
    `admin.forceHttps admin.needClientAuth admin.portUnification admin.restore.enabled admin.snapshot.enabled
    allowSaslFailedClients audit.enable client.certReload client.portUnification clientTcpKeepAlive
    closeSessionTxn.enabled connection_throttle_weight_enabled datadir.autocreate db.autocreate digest.enabled
    DigestAuthenticationProvider.enabled emulate353TTLNodes enableEagerACLCheck enforce.auth.enabled enforceQuota
    extendedTypesEnabled fips-mode follower.skipLearnerRequestToNextProcessor forceSnapshotSync
    forward_learner_requests_to_commit_processor_disabled IPAuthenticationProvider.usexforwardedfor jmx.log4j.disable
    kerberos.canonicalizeHostNames leader.closeSocketAsync learner.asyncSending learner.closeSocketAsync
    messageTracker.Enabled multiAddress.enabled multiAddress.reachabilityCheckEnabled netty.advancedFlowControl.enabled
    netty.server.earlyDropSecureConnectionHandshakes observer.syncEnabled pathStats.enabled readonlymode.enabled
    request_stale_connection_check request_stale_latency_check request_throttle_drop_stale
    serializeLastProcessedZxid.enabled sessionRequireClientSASLAuth snapshot.trust.empty tcpKeepAlive`,
  ],
  [BOOLEAN, TLS_SWITCHES.map((name) => `ssl.${name} ssl.quorum.${name}`).join(' ')],
  [
    EXACT_TRUE,
    `follower.nodelay kerberos.removeHostFromPrincipal kerberos.removeRealmFromPrincipal leader.nodelay
    requireKerberosConfig`,
  ],
  [{ ...EXACT_TRUE, recognized: 'off' }, 'admin.enableServer'],
  [EXACT_YES, 'skipACL'],
  [{ ...EXACT_YES, recognized: 'off' }, 'forceSync leaderServes'],
  [
    INTEGER,
    `admin.httpVersion admin.serverPort bitHashCacheSize commitProcessor.maxReadBatchSize
    commitProcessor.numWorkerThreads connection_throttle_fill_count connection_throttle_global_session_weight
    connection_throttle_local_session_weight connection_throttle_renew_session_weight connection_throttle_tokens
    globalOutstandingLimit leader.ackLoggingFrequency leader.maxConcurrentDiffSyncs leader.maxConcurrentSnapSyncs
    maxBatchSize maxCnxns maxGetChildrenResponseCacheSize maxInProcessingDeadWatchers maxResponseCacheSize
    messageTracker.BufferSize multiRead.maxOps netty.server.outstandingHandshake.limit nio.numSelectorThreads
    nio.numWorkerThreads pathStats.maxDepth pathStats.slotCapacity pathStats.topPathMax request_throttle_max_requests
    watcherCleanThreadsNum watcherCleanThreshold znode.container.maxPerMinute`,
  ],
  [{ ...INTEGER, minimum: 0 }, 'electionPortBindRetry'],
  [{ ...INTEGER, minimum: 1 }, 'commitProcessor.maxCommitBatchSize'],
  [{ ...INTEGER, minimum: 2 }, 'snapCount'],
  [
    { ...INTEGER, unit: 'bytes' },
    'intBufferStartingSizeBytes jute.maxbuffer largeRequestThreshold nio.directBufferBytes observerMaster.sizeLimit',
  ],
  [{ ...INTEGER, unit: 'bytes', minimum: 1 }, 'largeRequestMaxBytes'],
  [{ ...INTEGER, unit: 'bytes', minimum: 1024 }, 'jute.maxbuffer.extrasize'],
  [
    { ...INTEGER, unit: 'milliseconds' },
    `admin.idleTimeout connection_throttle_fill_time connection_throttle_freeze_time fastleader.maxNotificationInterval
    fastleader.minNotificationInterval leader.maxTimeToWaitForEpoch leaderConnectDelayDuringRetryMs
    nio.sessionlessCnxnTimeout quorumCnxnTimeoutMs request_throttle_stall_time request_throttler.shutdownTimeout
    throttled_op_wait_time znode.container.checkIntervalMs`,
  ],
  [{ ...INTEGER, unit: 'seconds' }, 'pathStats.slotDuration watcherCleanIntervalInSeconds'],
  [LONG, 'pathStats.delay pathStats.initialDelay'],
  [{ ...LONG, unit: 'bytes' }, 'multiRead.maxResponseBytes'],
  [{ ...LONG, unit: 'milliseconds', minimum: 0 }, 'kerberos.shutdownTimeoutMs'],
  [{ ...LONG, unit: 'kilobytes' }, 'snapSizeLimitInKb txnLogSizeLimitInKb'],
  [
    { ...LONG, unit: 'milliseconds' },
    `commitProcessor.shutdownTimeout flushDelay fsync.warningthresholdms kerberos.minReLoginTimeMs maxWriteQueuePollTime
    nio.shutdownTimeout observer.election.DelayMs observer.reconnectDelayMs znode.container.maxNeverUsedIntervalMs`,
  ],
  [{ ...DECIMAL, minimum: 500 }, 'commitLogCount'],
  [{ ...DECIMAL, bits: 64, unit: 'kilobytes' }, 'preAllocSize'],
  [
    { ...DECIMAL, unit: 'milliseconds', minimum: 1 },
    'ssl.handshakeDetectionTimeoutMillis ssl.quorum.handshakeDetectionTimeoutMillis',
  ],
  [{ kind: 'fraction' }, 'snapshotSizeFactor'],
  [{ kind: 'compression' }, 'snapshot.compression.method'],
];

/** The keys that the server parses while it reads zoo.cfg. It passes all other keys on as Java properties. */
const ZOO_CFG_KEYS: SyntaxTable = [
  [
    { kind: 'strict-boolean' },
    `jvm.pause.monitor localSessionsEnabled localSessionsUpgradingEnabled multiAddress.enabled
    multiAddress.reachabilityCheckEnabled portUnification quorum.auth.enableSasl quorum.auth.learnerRequireSasl
    quorum.auth.serverRequireSasl quorumListenOnAllIPs sslQuorum sslQuorumReloadCertFiles syncEnabled`,
  ],
  [BOOLEAN, 'metricsProvider.exportJvmInfo'],
  [{ ...DECIMAL, minimum: 3 }, 'autopurge.snapRetainCount'],
];

const PREFIX = 'zookeeper.';

/** The properties that the server reads both with the prefix and without it. */
const OPTIONAL_PREFIX = [
  'fsync.warningthresholdms',
  'leader.closeSocketAsync',
  'learner.asyncSending',
  'learner.closeSocketAsync',
];

const findIn = (table: SyntaxTable, key: string): Syntax | undefined =>
  table.find(([, keys]) => keys.split(/\s+/).includes(key))?.[0];

/** Returns the syntax of a Java property, given its full name. */
export function findPropertySyntax(name: string): Syntax | undefined {
  const hasPrefix = name.startsWith(PREFIX);
  const key = hasPrefix ? name.slice(PREFIX.length) : name;
  const needsPrefix = !isJavaProperty(key);
  const isRead = hasPrefix === needsPrefix || OPTIONAL_PREFIX.includes(key);
  return isRead ? findIn(PROPERTIES, key) : undefined;
}

/** Returns the syntax of a key of `--set`. */
export function findSettingSyntax(key: string): Syntax | undefined {
  if (isJavaProperty(key)) return findPropertySyntax(key);
  return findIn(ZOO_CFG_KEYS, key) ?? findIn(PROPERTIES, key);
}
