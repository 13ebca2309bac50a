/** The log patterns of faults between members. For each peer, the first pattern that matches gives the cause. */
import { inNewContainer, replacingData } from '../../../runtime/text/suggestion.js';
import { formatDetail, simplifyAddress, type LogFix, type LogPattern, type PatternRow } from './pattern.js';
import { withSettings } from '../settings-fix.js';

const CANNOT_CONNECT = String.raw`Cannot open (?:secure )?channel to (?<peer>\d+) at election address (?<address>\S+)(?!\S).{0,500}\n`;
const REASON = String.raw`[\w.$]+: (?<reason>.*)`;

const FIX_NAMES: LogFix = {
  general:
    'Correct the server.N lines or the DNS records. In Kubernetes, set publishNotReadyAddresses: true on the headless Service',
  variables: inNewContainer(
    'Check that those containers are running on the same network, and that ZOO_SERVERS lists their names',
  ),
};

const ROWS: readonly PatternRow[] = [
  {
    kind: 'duplicate-id',
    regex: /connection request from a server with our own ID/,
    cause: () => 'another server uses the same id',
    fix: () => ({
      general: withSettings('myid')`Give each server the number of its own server.N line in its myid file`,
      variables: inNewContainer('Give each server its own ZOO_MY_ID, and correct /data/myid, which overrides it'),
    }),
    whileServing: 'this-run',
    templates: [{ messages: ['We got a connection request from a server with our own ID...'] }],
  },
  {
    kind: 'epoch-ahead',
    regex: /Leaders epoch, (?<leaderEpoch>\d+) is less than accepted epoch, (?<accepted>\d+)/,
    cause: ({ leaderEpoch, accepted }) =>
      accepted
        ? `it rejects the leader, whose epoch ${leaderEpoch} is lower than the epoch ${accepted} in its acceptedEpoch file`
        : 'it rejects the leader, whose epoch is lower than the one in its acceptedEpoch file',
    fix: () => ({
      general: replacingData(
        'Check that the other members have not lost their data. If they have the right data, move the version-2 folders of this server aside and start it',
      ),
    }),
    remedy: () => ({ action: 'rebuild' }),
    templates: [
      { messages: ['Proposed leader epoch {} is less than our accepted epoch {}'] },
      { exceptions: ['Leaders epoch, {} is less than accepted epoch, {}', 'Error: Epoch of leader is lower'] },
    ],
  },
  {
    kind: 'quorum-tls',
    regex:
      /Failed to verify hostname.{0,500}\n.{0,500}Certificate for <(?<host>[^<>]*)> doesn't match [^:<]*: (?<names>.*)/,
    cause: ({ host, names }) => `it rejects the certificate of ${host}, which is valid only for ${names}`,
    fix: () => ({
      general:
        "Issue certificates that have each member's IP address, or its reverse DNS name, as a subject alternative name",
    }),
  },
  {
    kind: 'wildcard-peer',
    regex: /Cannot open channel to (?<peer>\d+) at election address \S*\/0\.0\.0\.0:/,
    cause: ({ peer }) =>
      `it looks for member ${peer} at 0.0.0.0, which is its own host: if server.${peer} is its own line, its myid is wrong`,
    fix: ({ peer }) => ({
      general: `Write ${peer} to its myid file if that line is its own. Otherwise put the host of member ${peer} into server.${peer}`,
      variables: inNewContainer(
        `Set ZOO_MY_ID=${peer} and delete /data/myid if that entry is its own. Otherwise put the host of member ${peer} into ZOO_SERVERS`,
      ),
    }),
  },
  {
    kind: 'unresolved-name',
    regex: new RegExp(String.raw`${CANNOT_CONNECT}.*UnknownHostException: (?<name>[^\s:]+)`),
    cause: ({ peer, name }) => `the name ${name} of member ${peer} does not resolve`,
    fix: () => FIX_NAMES,
  },
  {
    kind: 'unresolved-name',
    // Servers log this before 3.6.
    regex: /Failed to resolve address: (?<name>\S+)(?!\S).{0,500}\n.{0,500}UnknownHostException/,
    cause: ({ name }) => `the name ${name} in its server.N lines does not resolve`,
    fix: () => FIX_NAMES,
  },
  {
    kind: 'quorum-tls',
    regex: new RegExp(String.raw`${CANNOT_CONNECT}javax\.net\.ssl\.\w+: (?:\(\w+\) )?(?<reason>.*)`),
    cause: ({ peer, address, reason }) =>
      `the TLS handshake with member ${peer} at ${simplifyAddress(address)} fails${formatDetail(reason)}`,
    fix: () => ({
      general:
        'Check that all members have the same sslQuorum, and that their certificates have not expired, match their host names, and are trusted by ssl.quorum.trustStore',
    }),
  },
  {
    kind: 'quorum-authentication',
    regex: /Authentication failed against server addr: (?<address>[^\s,]+)|Failed to authenticate using SASL/,
    cause: ({ address }) => `SASL authentication between the members fails${formatDetail(simplifyAddress(address))}`,
    fix: () => ({
      general:
        'Check that QuorumServer and QuorumLearner in the JAAS files, and the quorum.auth.* settings, match on all members',
    }),
  },
  {
    kind: 'leader-unreachable',
    regex: new RegExp(
      String.raw`(?:(?:retries|connectToLeader|initLimit) exceeded\. .{0,200}|tries=3, )connecting to (?<address>\S+)(?!\S).{0,500}\n${REASON}`,
    ),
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
      general: withSettings(
        'server.N',
        'initLimit',
      )`Check that the followers can reach the first port of its server.N line. For a large data set, raise initLimit`,
    }),
  },
  {
    kind: 'peer-unreachable',
    regex: new RegExp(`${CANNOT_CONNECT}${REASON}`),
    cause: ({ peer, address, reason }) =>
      `it cannot connect to member ${peer} at ${simplifyAddress(address)}${formatDetail(reason)}`,
    fix: () => ({
      general:
        'Check that the other members are running, listen on the addresses of their server.N lines, and are not blocked by a firewall',
    }),
  },
];

export const PEER_PATTERNS: readonly LogPattern[] = ROWS.map((row) => ({ ...row, scope: 'peer' }));
