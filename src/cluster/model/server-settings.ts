/**
 * Lists the settings of ZooKeeper 3.5 to 3.10: where each one takes effect, and which release introduced it. The lists
 * are taken from the source code of 3.5.10, 3.6.4, 3.7.2, 3.8.8, 3.9.7 and 3.10.0. Pure.
 */
import { getHashes } from 'node:crypto';
import { findSimilarWords } from '../../runtime/text/similar-words.js';
import { compareVersions } from '../../runtime/text/versions.js';

/** The keys of zoo.cfg, by the release that introduced them. Keys that zkd sets itself are left out. */
const KEYS_BY_RELEASE: Readonly<Record<string, string>> = {
  '3.5': `
    4lw.commands.whitelist admin.commandURL admin.enableServer admin.idleTimeout admin.serverAddress
    admin.serverPort allowSaslFailedClients autopurge.purgeInterval autopurge.snapRetainCount
    client.portUnification cnxTimeout commitProcessor.numWorkerThreads commitProcessor.shutdownTimeout
    datadir.autocreate electionAlg
    electionPortBindRetry emulate353TTLNodes extendedTypesEnabled forceSnapshotSync forceSync
    fsync.warningthresholdms globalOutstandingLimit initLimit jmx.log4j.disable jmx.log4j.mbean
    jute.maxbuffer.extrasize jvm.pause.info-threshold.ms jvm.pause.monitor jvm.pause.sleep.time.ms
    jvm.pause.warn-threshold.ms kerberos.minReLoginTimeMs kerberos.removeHostFromPrincipal
    kerberos.removeRealmFromPrincipal kinit leader.maxConcurrentSnapshots leader.maxConcurrentSnapshotTimeout
    leaderServes letAnySaslUserDoX localSessionsEnabled localSessionsUpgradingEnabled maxClientCnxns
    maxSessionTimeout minSessionTimeout nio.directBufferBytes nio.numSelectorThreads nio.numWorkerThreads
    nio.sessionlessCnxnTimeout nio.shutdownTimeout observer.syncEnabled portUnification preAllocSize
    quorum.auth.enableSasl quorum.auth.kerberos.servicePrincipal quorum.auth.learner.saslLoginContext
    quorum.auth.learnerRequireSasl quorum.auth.server.saslLoginContext quorum.auth.serverRequireSasl
    quorum.cnxn.threads.size quorumListenOnAllIPs requireKerberosConfig sasl.serverconfig secureClientPort
    secureClientPortAddress security.auth_to_local serverCnxnFactory sessionRequireClientSASLAuth snapCount
    snapshot.trust.empty snapshotSizeFactor sslQuorum sslQuorumReloadCertFiles superUser syncLimit tcpKeepAlive
    X509AuthenticationProvider.superUser`,
  '3.6': `
    admin.forceHttps admin.httpVersion admin.portUnification audit.enable audit.impl.class bitHashCacheSize
    clientPortListenBacklog closeSessionTxn.enabled commitLogCount commitProcessor.maxCommitBatchSize
    commitProcessor.maxReadBatchSize connection_throttle_decrease_ratio connection_throttle_drop_decrease
    connection_throttle_drop_increase connection_throttle_fill_count connection_throttle_fill_time
    connection_throttle_freeze_time connection_throttle_global_session_weight
    connection_throttle_local_session_weight connection_throttle_renew_session_weight connection_throttle_tokens
    connection_throttle_weight_enabled connectToLearnerMasterLimit db.autocreate digest.enabled enableEagerACLCheck
    ensembleAuthName fastleader.maxNotificationInterval fastleader.minNotificationInterval flushDelay
    intBufferStartingSizeBytes largeRequestMaxBytes largeRequestThreshold leader.ackLoggingFrequency
    leader.maxConcurrentDiffSyncs leader.maxConcurrentSnapSyncs leader.maxTimeToWaitForEpoch
    leaderConnectDelayDuringRetryMs learner.asyncSending maxBatchSize maxCnxns maxGetChildrenResponseCacheSize
    maxInProcessingDeadWatchers maxResponseCacheSize maxWriteQueuePollTime messageTracker.BufferSize
    messageTracker.Enabled multiAddress.enabled multiAddress.reachabilityCheckEnabled
    multiAddress.reachabilityCheckTimeoutMs netty.advancedFlowControl.enabled
    netty.server.outstandingHandshake.limit observer.election.DelayMs observer.reconnectDelayMs
    observerMaster.sizeLimit observerMasterPort pathStats.delay pathStats.enabled pathStats.initialDelay
    pathStats.maxDepth pathStats.sampleRate pathStats.slotCapacity pathStats.slotDuration pathStats.topPathMax
    quorumCnxnTimeoutMs request_stale_connection_check request_stale_latency_check request_throttle_drop_stale
    request_throttle_max_requests request_throttle_stall_time request_throttler.shutdownTimeout
    snapshot.compression.method snapSizeLimitInKb syncEnabled txnLogSizeLimitInKb watcherCleanIntervalInSeconds
    watcherCleanThreadsNum watcherCleanThreshold watchManagerName`,
  '3.7': `
    clientTcpKeepAlive DigestAuthenticationProvider.digestAlg DigestAuthenticationProvider.enabled
    enforce.auth.enabled enforce.auth.schemes enforceQuota follower.skipLearnerRequestToNextProcessor
    forward_learner_requests_to_commit_processor_disabled kerberos.canonicalizeHostNames leader.closeSocketAsync
    learner.closeSocketAsync netty.server.earlyDropSecureConnectionHandshakes throttled_op_wait_time`,
  '3.7.2': 'client.certReload',
  '3.8': 'oraclePath',
  '3.8.2': 'fips-mode',
  '3.8.8': 'multiRead.maxOps multiRead.maxResponseBytes',
  '3.9': `
    admin.needClientAuth admin.rateLimiterIntervalInMS admin.restore.enabled admin.snapshot.enabled
    serializeLastProcessedZxid.enabled`,
  '3.9.3': 'IPAuthenticationProvider.usexforwardedfor',
  '3.9.7': 'kerberos.shutdownTimeoutMs',
};

/**
 * Keys that are missing from the first patch releases of a later minor release, each with the patch release that added
 * it there.
 */
const BACKPORTS: ReadonlyMap<string, string> = new Map([
  ['client.certReload', '3.8.5'],
  ['multiRead.maxOps', '3.9.7'],
  ['multiRead.maxResponseBytes', '3.9.7'],
]);

/**
 * Names that ZooKeeper's guide lists as if they were keys, although no server reads them. Each name maps to the real
 * key.
 */
const GUIDE_NAMES: ReadonlyMap<string, string> = new Map([
  ['advancedFlowControlEnabled', 'netty.advancedFlowControl.enabled'],
  ['connectionDecreaseRatio', 'connection_throttle_decrease_ratio'],
  ['connectionDropDecrease', 'connection_throttle_drop_decrease'],
  ['connectionDropIncrease', 'connection_throttle_drop_increase'],
  ['connectionFreezeTime', 'connection_throttle_freeze_time'],
  ['connectionMaxTokens', 'connection_throttle_tokens'],
  ['connectionTokenFillCount', 'connection_throttle_fill_count'],
  ['connectionTokenFillTime', 'connection_throttle_fill_time'],
  ['maxConcurrentDiffSyncs', 'leader.maxConcurrentDiffSyncs'],
  ['maxConcurrentSnapSyncs', 'leader.maxConcurrentSnapSyncs'],
  ['maxTimeToWaitForEpoch', 'leader.maxTimeToWaitForEpoch'],
  ['outstandingHandshake.limit', 'netty.server.outstandingHandshake.limit'],
  ['requestStaleConnectionCheck', 'request_stale_connection_check'],
  ['requestStaleLatencyCheck', 'request_stale_latency_check'],
  ['requestThrottleDropStale', 'request_throttle_drop_stale'],
  ['requestThrottleLimit', 'request_throttle_max_requests'],
  ['requestThrottleStallTime', 'request_throttle_stall_time'],
  ['throttledOpWaitTime', 'throttled_op_wait_time'],
]);

/** The prefixes of keys whose last part is arbitrary, or depends on a provider. */
const KEY_PREFIXES = ['authProvider.', 'metricsProvider.', 'ssl.'];

/**
 * The Java properties that ZooKeeper reads without the prefix `zookeeper.`. ZooKeeper adds this prefix to every unknown
 * key of zoo.cfg, so these properties would have no effect in that file.
 */
const JAVA_PROPERTIES = [
  'follower.nodelay',
  'jute.maxbuffer',
  'leader.nodelay',
  'readonlymode.enabled',
  'znode.container.checkIntervalMs',
  'znode.container.maxNeverUsedIntervalMs',
  'znode.container.maxPerMinute',
];
const JAVA_NAMES = /^(zookeeper|java|javax|jdk|sun|com\.sun)\./;

/** Returns whether a setting takes effect only as a Java property of the server, passed with `-D`. */
export const isJavaProperty = (key: string): boolean => JAVA_PROPERTIES.includes(key) || JAVA_NAMES.test(key);

/** Matches the keys with text values that ZooKeeper reads only from zoo.cfg, and not from a Java property. */
const ZOO_CFG_ONLY = /^(metricsProvider\.|quorum\.auth\.|oraclePath$)/;

/**
 * Returns whether a value changes each time that ZooKeeper rewrites zoo.cfg. It reads that file as ISO 8859-1 with
 * escapes, but writes it in the system's charset without any.
 */
export const isGarbledInZooCfg = (value: string): boolean => /[\\\u0080-\uffff]/.test(value);

/** Returns whether a key of zoo.cfg is passed as the equivalent Java property instead, to keep its value intact. */
export const isMovedToProperty = (key: string, value: string): boolean =>
  isGarbledInZooCfg(value) && !isJavaProperty(key) && !ZOO_CFG_ONLY.test(key);

/** The switches with which servers reject clients that have not logged in. */
export const LOGIN_SETTINGS = ['sessionRequireClientSASLAuth', 'enforce.auth.enabled'];

const DIGEST_KEY = 'DigestAuthenticationProvider.digestAlg';
const DEFAULT_DIGEST = 'sha1';

/**
 * Returns the Node.js name of a hash algorithm, given its Java name, such as `SHA-256`. Returns undefined if Node.js
 * does not support the algorithm.
 */
function hashName(algorithm: string): string | undefined {
  const name = algorithm.toLowerCase().replace(/^sha-/, 'sha');
  return getHashes().includes(name) ? name : undefined;
}

/** Returns the Node.js name of the hash algorithm with which servers check passwords. */
export function digestAlgorithm(set: Readonly<Record<string, string>>): string {
  const configured = set[`zookeeper.${DIGEST_KEY}`] ?? set[DIGEST_KEY];
  // Every command on an ensemble gets here, and checking a name would load node:crypto.
  if (configured === undefined) return DEFAULT_DIGEST;
  return hashName(configured) ?? DEFAULT_DIGEST;
}

export const hasDigitSeparators = (value: string): boolean => /^\d{1,3}([,_]\d{3})+$/.test(value);

/** Returns why a setting cannot take effect with this value, or undefined. */
export function findValueProblem(key: string, value: string): string | undefined {
  // If a number has separators, servers either do not start, or silently use the default.
  if (hasDigitSeparators(value)) return 'write the number without separators';
  const isDigest = key.replace(/^zookeeper\./, '') === DIGEST_KEY && value !== '';
  return isDigest && hashName(value) === undefined
    ? 'the algorithm is not supported; use one such as SHA-256'
    : undefined;
}

const RELEASE_BY_KEY: ReadonlyMap<string, string> = new Map(
  Object.entries(KEYS_BY_RELEASE).flatMap(([release, keys]) =>
    keys
      .trim()
      .split(/\s+/)
      .map((key) => [key, release] as const),
  ),
);

/** Returns whether ZooKeeper defines a setting. A metrics provider defines its own. */
export function isDefinedSetting(key: string): boolean {
  const name = key.replace(/^zookeeper\./, '');
  return RELEASE_BY_KEY.has(name) || name.startsWith('authProvider.');
}

/**
 * Returns a warning for a setting that this ZooKeeper does not know, or undefined. `version` is null if unknown.
 */
export function findSettingWarning(key: string, version: string | null): string | undefined {
  const name = key.replace(/^zookeeper\./, '');
  if (KEY_PREFIXES.some((prefix) => name.startsWith(prefix)) || (name === key && isJavaProperty(key))) return undefined;
  const since = RELEASE_BY_KEY.get(name);
  if (since !== undefined) {
    if (version === null) return undefined;
    const backport = BACKPORTS.get(name);
    const required = backport !== undefined && minorOf(backport) === minorOf(version) ? backport : since;
    if (!isOlder(version, required)) return undefined;
    return `Setting "${key}" has no effect in ZooKeeper ${version}: it requires ${required}`;
  }
  const actualKey = GUIDE_NAMES.get(name);
  if (actualKey !== undefined)
    return `Setting "${key}" has no effect, although ZooKeeper's guide lists it; use "${actualKey}"`;
  const [closest] = findSimilarWords(name, [...RELEASE_BY_KEY.keys(), ...JAVA_PROPERTIES]);
  const hint = closest === undefined ? '' : `; did you mean "${closest}"?`;
  return `ZooKeeper 3.5 to 3.10 has no setting "${key}"${hint}`;
}

const minorOf = (version: string): number => Number(/^\d+\.(\d+)/.exec(version)?.[1] ?? 0);

/** Returns whether a version is certainly older. One without a patch number, such as `3.8`, may be the latest patch. */
function isOlder(version: string, required: string): boolean {
  const hasPatchRelease = version.split('.').length > 2;
  return hasPatchRelease ? compareVersions(version, required) < 0 : minorOf(version) < minorOf(required);
}
