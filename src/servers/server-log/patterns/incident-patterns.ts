/** The log patterns of incidents that a server survives: it rejects a client, or it is slow. */
import { inNewContainer } from '../../../runtime/text/suggestion.js';
import {
  CLIENT_ADDRESS,
  formatDetail,
  isPlausibleLength,
  suggestLargerBuffer,
  type LogFix,
  type LogPattern,
  type PatternRow,
} from './pattern.js';
import { CONFIG_FILE, withSettings } from '../settings-fix.js';

/**
 * Returns how often a line must occur before it is reported. Health checks, including zkd's, cause the same lines, but
 * not that often. A rejected client reaches this count, because it keeps retrying.
 */
const minCountAboveProbes = (): number => 20;
/** The number of transactions by which a follower may briefly lag behind the server that a client used before. */
const NORMAL_LAG = 1000n;
/** Only a standalone server has lower zxids, and it has no leader to lag behind. */
const FIRST_ZXID_OF_ENSEMBLE = 1n << 32n;

const mayBeLag = (seen = '0', last = '0'): boolean =>
  BigInt(last) >= FIRST_ZXID_OF_ENSEMBLE && BigInt(seen) - BigInt(last) <= NORMAL_LAG;

/** A follower that is cut off from its leader rejects such a client again and again, until `syncLimit` has passed. */
const explainClientAhead = (seen?: string, last?: string): string =>
  mayBeLag(seen, last)
    ? 'the server probably lagged behind its leader'
    : 'the server has lost data or was restored, or the client comes from another ensemble';

const describeClient = (client: string | undefined): string => (client ? `the client at ${client}` : 'a client');

const formatStall = (ms: string | undefined): string => (ms ? `${ms} ms` : 'a long time');
const doubleLimit = (max: string | undefined): string => (max ? String(2 * Number(max)) : 'HIGHER_LIMIT');

const RAISE_LIMITS: LogFix = {
  general: withSettings(
    'syncLimit',
    'initLimit',
  )`Look for a slow disk, long JVM pauses or network problems. Raise syncLimit, or initLimit if it happens while a member is syncing`,
};

const SERVER_ROWS: readonly PatternRow[] = [
  {
    kind: 'digest-mismatch',
    regex: /First digest mismatch on txn|Digests are not matching/,
    cause: () => 'its data does not match the digest of a transaction, so it may differ from that of the other members',
    fix: () => ({
      general:
        'Save each member with "zkd znode export", and compare them with "zkd znode diff" before you resync one. Even the leader can have the wrong data',
    }),
    templates: [{ messages: ['First digest mismatch on txn: {}', 'Digests are not matching. Value is Zxid...'] }],
  },
  {
    kind: 'slow-fsync',
    regex: /fsync-ing the write ahead log in \S+ took (?<ms>\d+)ms/,
    cause: ({ ms }) => `an fsync of its transaction log took ${formatStall(ms)}`,
    fix: () => ({ general: 'Give the transaction logs (dataLogDir) a fast disk of their own' }),
    templates: [
      { messages: ['fsync-ing the write ahead log in {} took {}ms which will adversely effect operation latency...'] },
    ],
  },
  {
    kind: 'jvm-pause',
    regex: /Detected pause in JVM or host machine.{0,500}approximately (?<ms>\d+) ?ms/,
    cause: ({ ms }) => `the JVM or its host paused for ${formatStall(ms)}`,
    fix: () => ({ general: 'Look for swapping, a CPU limit, or a heap that is too small' }),
    templates: [{ messages: ['Detected pause in JVM or host machine (eg GC): pause of approximately {} ms...'] }],
  },
  {
    kind: 'sync-timeout',
    regex: /Exception when (?:following|observing) the leader.{0,500}\n.{0,500}Read timed out/,
    cause: () => 'it left the quorum because the leader did not respond within syncLimit or initLimit',
    fix: () => RAISE_LIMITS,
  },
  {
    kind: 'sync-timeout',
    regex:
      /(?:LearnerHandler-[^\s/]{0,253}\/(?<follower>[\w.:]{1,253}?):\d+[:\]].{0,200})?Unexpected exception (?:in LearnerHandler|causing shutdown while sock).{0,500}\n.{0,500}Read timed out|Closing connection to peer due to transaction timeout/,
    cause: ({ follower }) =>
      `it dropped a follower${formatDetail(follower)} that did not respond within syncLimit or initLimit`,
    fix: () => RAISE_LIMITS,
  },
];

const CHECK_CERTIFICATES: LogFix = {
  general:
    "Check that the certificates of client and server have not expired, match their host names, and are in each other's trust store",
};
/** Matches a TLS error of a client. ZooKeeper does not log the client's address with it. */
const CLIENT_TLS_ERROR = String.raw`Exception caught.{0,500}\n.{0,200}DecoderException: `;

const CLIENT_ROWS: readonly PatternRow[] = [
  {
    kind: 'client-ahead',
    regex: new RegExp(
      String.raw`request for client ${CLIENT_ADDRESS} as it has seen zxid (?<seen>0x[0-9a-f]+) our last zxid is (?<last>0x[0-9a-f]+)`,
    ),
    minCount: ({ seen, last }) => (mayBeLag(seen, last) ? 3 : 1),
    cause: ({ client, seen, last }) =>
      `it rejects ${describeClient(client)}, which has seen zxid ${seen} while the server is at ${last}: ${explainClientAhead(seen, last)}`,
    fix: ({ seen, last }) => ({
      general: mayBeLag(seen, last)
        ? 'If the rejections continue, check that the servers have the latest writes, and then restart that client'
        : 'If the servers have the right data, restart that client. Otherwise restore the newer data',
    }),
  },
  {
    kind: 'request-too-large',
    regex: new RegExp(
      String.raw`(?:(?:Closing connection to|A message from) ${CLIENT_ADDRESS}(?: with advertised length of|.{0,500}\n.*Len error)|Len error) (?<bytes>\d+)`,
    ),
    accepts: isPlausibleLength,
    cause: ({ client, bytes }) =>
      `it disconnected ${describeClient(client)} for a request${bytes ? ` of ${bytes} bytes` : ''}, which is larger than jute.maxbuffer`,
    fix: suggestLargerBuffer,
    templates: [{ exceptions: ['Len error...'] }],
  },
  {
    kind: 'authentication',
    regex: /SaslServer failed to initialize \(FIPS/,
    cause: () => 'SASL authentication failed, because FIPS mode does not allow DIGEST-MD5',
    fix: () => ({
      general: withSettings('fips-mode')`Use Kerberos or TLS certificates, or set fips-mode=false in ${CONFIG_FILE}`,
      flags: ['--set', 'fips-mode=false'],
    }),
    templates: [
      {
        messages: [
          '{} will not use DIGEST-MD5 as SASL mechanism, because FIPS mode is enabled.',
          'SaslServer failed to initialize (FIPS mode may have blocked DIGEST-MD5). Cannot authenticate client.',
        ],
      },
    ],
  },
  {
    kind: 'authentication',
    regex: new RegExp(String.raw`Client (?:${CLIENT_ADDRESS} )?failed to SASL authenticate`),
    cause: ({ client }) => `SASL authentication of ${describeClient(client)} failed`,
    fix: () => ({ general: 'Compare the credentials of the client with the Server section of the JAAS file' }),
  },
  {
    kind: 'authentication',
    // A client that swaps its arguments sends "user:password" as the scheme.
    regex: /(?:No authentication provider|Authentication failed) for scheme: (?<scheme>[^\s:]{1,40})/,
    cause: ({ scheme }) => `authentication of a client${scheme ? ` with the scheme "${scheme}"` : ''} failed`,
    fix: () => ({ general: 'Correct the scheme or credentials of the client, or add an authProvider for that scheme' }),
    templates: [
      { messages: ['No authentication provider for scheme: {} has {}', 'Authentication failed for scheme: {}'] },
    ],
  },
  {
    kind: 'authentication',
    regex: /does not match with any of the expected authentication scheme \[(?<schemes>[^\]]*)/,
    minCount: minCountAboveProbes,
    cause: ({ schemes }) => `it closes the sessions of clients that do not authenticate${formatDetail(schemes)}`,
    fix: () => ({ general: 'Configure credentials in those clients' }),
  },
  {
    kind: 'client-tls',
    regex: new RegExp(
      `${CLIENT_TLS_ERROR}.*(?:Empty (?:client|server) certificate chain|null cert chain|CERTIFICATE_REQUIRED|PEER_DID_NOT_RETURN)`,
    ),
    minCount: minCountAboveProbes,
    cause: () =>
      'TLS handshakes fail because clients have no certificate that it trusts (each run of zkd doctor causes one)',
    fix: () => ({ general: 'Give those clients a key store with a certificate from a CA in ssl.trustStore' }),
  },
  {
    kind: 'client-tls',
    // The rest of the line is not quoted, because it has the bytes that the client sent, which may be credentials.
    regex: new RegExp(`${CLIENT_TLS_ERROR}.*NotSslRecordException`),
    minCount: minCountAboveProbes,
    cause: () => 'clients or health checks connect to its TLS port without TLS',
    fix: () => ({ general: 'Enable TLS in those clients (zookeeper.client.secure=true), or give them the plain port' }),
  },
  {
    kind: 'client-tls',
    // If the server receives this alert, the expired certificate is the server's own, not the client's.
    regex: new RegExp(`${CLIENT_TLS_ERROR}.*Received fatal alert: certificate_expired`),
    cause: () => 'clients reject its certificate because it has expired',
    fix: () => ({
      general: 'Renew the certificate in ssl.keyStore, and restart the server, which may still use the old one',
    }),
  },
  {
    kind: 'client-tls',
    regex: new RegExp(`${CLIENT_TLS_ERROR}.*validity check failed`),
    cause: () => 'it rejects a client whose certificate has expired, or is not valid yet',
    fix: () => ({ general: 'Renew the certificate of that client and restart it, or correct the clock of the server' }),
  },
  {
    kind: 'client-tls',
    regex: new RegExp(String.raw`${CLIENT_TLS_ERROR}.*SSLHandshakeException: (?:\(\w+\) )?(?<reason>.*)`),
    cause: ({ reason }) => `the TLS handshake with a client failed${formatDetail(reason)}`,
    fix: () => CHECK_CERTIFICATES,
  },
  {
    kind: 'connection-limit',
    regex: /Too many connections from [^\s/]*\/(?<client>\S+) - max is (?<max>\d+)/,
    cause: ({ client = 'a client', max = 'connections' }) =>
      `it rejected connections from ${client}, which had reached the limit of ${max} (maxClientCnxns)`,
    fix: ({ max }) => ({
      general: withSettings(
        'maxClientCnxns',
      )`Unless that client leaks connections, set maxClientCnxns=${doubleLimit(max)} in ${CONFIG_FILE}`,
      variables: inNewContainer(`Unless that client leaks connections, set ZOO_MAX_CLIENT_CNXNS=${doubleLimit(max)}`),
      flags: ['--set', `maxClientCnxns=${doubleLimit(max)}`],
    }),
    templates: [
      { messages: ['Too many connections from {} - max is {}'] },
      { exceptions: ['Too many connections from {} - max is {}'] },
    ],
  },
  {
    kind: 'connection-limit',
    regex: /Too many connections (?:max allowed|\d+ - max) is (?<max>\d+)/,
    cause: ({ max = 'connections' }) => `it rejected connections because it had reached the limit of ${max} (maxCnxns)`,
    fix: ({ max }) => ({
      general: withSettings(
        'maxCnxns',
      )`Unless a client leaks connections, set maxCnxns=${doubleLimit(max)} in ${CONFIG_FILE}`,
      flags: ['--set', `maxCnxns=${doubleLimit(max)}`],
    }),
    templates: [
      { messages: ['Too many connections {} - max is {}'] },
      { exceptions: ['Too many connections max allowed is {}'] },
    ],
  },
  {
    kind: 'quota',
    regex: /Quota exceeded: (?<path>\S+) \[?(?<usage>[^\]\n(]*)/,
    cause: ({ path = 'a znode', usage }) => `the quota of ${path} is exceeded${formatDetail(usage)}`,
    fix: () => ({ general: 'Delete znodes below that path, or raise the quota with "zkd znode quota set"' }),
    templates: [{ messages: ['Quota exceeded: {}'] }],
  },
];

export const INCIDENT_PATTERNS: readonly LogPattern[] = [...SERVER_ROWS, ...CLIENT_ROWS].map((row) => ({
  ...row,
  scope: 'incident',
}));
