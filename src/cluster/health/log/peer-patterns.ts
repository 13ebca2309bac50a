/** The log patterns of faults between members. For each peer, the first one that matches is the cause. */
import { formatDetail, simplifyAddress, type LogPattern, type PatternRow } from './pattern.js';

const CANNOT_CONNECT = String.raw`Cannot open (?:secure )?channel to (?<peer>\d+) at election address (?<address>\S+).*\n`;
const REASON = String.raw`[\w.$]+: (?<reason>.*)`;

const ROWS: readonly PatternRow[] = [
  {
    kind: 'duplicate-id',
    regex: /connection request from a server with our own ID/,
    cause: () => 'another server uses the same id',
    fix: () => ({
      general: 'Give each server the number of its own server.N line in the file myid',
      image: 'Give each server its own ZOO_MY_ID, and correct /data/myid, which overrides it',
    }),
    whileServing: 'this-run',
  },
  {
    kind: 'epoch-ahead',
    regex: /Leaders epoch, (?<leaderEpoch>\d+) is less than accepted epoch, (?<accepted>\d+)/,
    cause: ({ leaderEpoch, accepted }) =>
      `it rejects the leader, whose epoch ${leaderEpoch} is lower than the ${accepted} in its file acceptedEpoch`,
    fix: () => ({
      general:
        'Check that the other members have not lost their data. If they have the right data, move the folders version-2 of this server aside and start it',
    }),
    remedy: () => ({ action: 'rebuild' }),
  },
  {
    kind: 'quorum-tls',
    regex: /Failed to verify hostname.*\n.*Certificate for <(?<host>[^>]*)> doesn't match [^:]*: (?<names>.*)/,
    cause: ({ host, names }) => `it rejects the certificate of ${host}, which names only ${names}`,
    fix: () => ({
      general:
        "Issue certificates that have each member's IP address, or the name that a reverse lookup of it gives, as a subject alternative name",
    }),
  },
  {
    kind: 'unresolved-name',
    regex: new RegExp(String.raw`${CANNOT_CONNECT}.*UnknownHostException: (?<name>[^\s:]+)`),
    cause: ({ peer, name }) => `the name ${name} of member ${peer} does not resolve`,
    fix: () => ({
      general:
        'Correct the server.N lines or the DNS records. In Kubernetes, set publishNotReadyAddresses: true on the headless Service',
      image: 'Check that those containers run, on the same network, and that ZOO_SERVERS has their names',
    }),
  },
  {
    kind: 'quorum-tls',
    regex: new RegExp(String.raw`${CANNOT_CONNECT}javax\.net\.ssl\.\w+: (?:\(\w+\) )?(?<reason>.*)`),
    cause: ({ peer, address, reason }) =>
      `the TLS handshake with member ${peer} at ${simplifyAddress(address)} fails${formatDetail(reason)}`,
    fix: () => ({
      general:
        'Check that all members have the same sslQuorum, and that their certificates have not expired, name their hosts, and are trusted by ssl.quorum.trustStore',
    }),
  },
  {
    kind: 'quorum-authentication',
    regex: /Authentication failed against server addr: (?<address>[^\s,]+)|Failed to authenticate using SASL/,
    cause: ({ address }) => `SASL authentication between the members fails${formatDetail(simplifyAddress(address))}`,
    fix: () => ({
      general:
        'Check that QuorumServer and QuorumLearner in the JAAS files, and the settings quorum.auth.*, agree on all members',
    }),
  },
  {
    kind: 'leader-unreachable',
    regex: new RegExp(String.raw`(?:retries|connectToLeader) exceeded\. .*connecting to (?<address>\S+).*\n${REASON}`),
    cause: ({ address, reason }) =>
      `it cannot connect to the elected leader at ${simplifyAddress(address)}${formatDetail(reason)}`,
    fix: () => ({
      general: 'Check the first port of the server.N lines on all members, and that the firewall allows it',
    }),
  },
  {
    kind: 'init-timeout',
    regex: /Timeout while waiting for (?:epoch|NEWLEADER)|Waiting for a quorum of followers, only synced with/,
    cause: () => 'it was elected, but no quorum of followers joined it within initLimit',
    fix: () => ({
      general: 'Check that the followers reach the first port of its server.N line. For large data, raise initLimit',
      image:
        'Check that the followers reach the first port of its entry in ZOO_SERVERS. For large data, raise ZOO_INIT_LIMIT',
    }),
  },
  {
    kind: 'peer-unreachable',
    regex: new RegExp(`${CANNOT_CONNECT}${REASON}`),
    cause: ({ peer, address, reason }) =>
      `it cannot connect to member ${peer} at ${simplifyAddress(address)}${formatDetail(reason)}`,
    fix: () => ({
      general:
        'Check that the other members run, listen on the addresses of their server.N lines, and pass the firewall',
    }),
  },
];

export const PEER_PATTERNS: readonly LogPattern[] = ROWS.map((row) => ({ ...row, scope: 'peer' }));
