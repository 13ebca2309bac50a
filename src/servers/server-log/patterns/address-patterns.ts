/** The log patterns of a server that does not listen where its clients and peers expect it. */
import { inNewContainer, inNewContainers } from '../../../runtime/text/suggestion.js';
import { formatDetail, simplifyAddress, type LogFix, type PatternRow } from './pattern.js';
import { CONFIG_FILE, withSettings } from '../settings-fix.js';

const CHECK_SERVER_LINE: LogFix = {
  general: withSettings(
    'server.N',
    'quorumListenOnAllIPs',
    'myid',
  )`Check that myid is the number of its own server.N line. Behind NAT or a proxy, set quorumListenOnAllIPs=true`,
  variables: inNewContainer(
    'Check that ZOO_MY_ID and /data/myid match its own entry in ZOO_SERVERS. Behind NAT or a Service, add quorumListenOnAllIPs=true to ZOO_CFG_EXTRA',
  ),
};
/** Matches a failure to listen on a port for peers. Before 3.6, the message does not contain the address. */
const LISTEN_FAILED = String.raw`(?:Exception while listening(?: to address)?|Couldn't bind to) ?(?<address>[^\s(]{1,300}(?![^\s(]))?.{0,500}\n`;

export const ADDRESS_ROWS: readonly PatternRow[] = [
  {
    kind: 'port-in-use',
    regex: /^(?=[^]*Unable to start AdminServer[^]{0,1000}?, port (?<port>\d+))[^]*Address (?:already )?in use/,
    cause: ({ port }) => `${port ? `port ${port}` : 'the port'} of its AdminServer is already in use`,
    fix: () => ({
      general: withSettings(
        'admin.serverPort',
        'admin.enableServer',
      )`In ${CONFIG_FILE}, set admin.serverPort to a free port, or admin.enableServer=false`,
    }),
    templates: [
      {
        messages: ['Unable to start AdminServer, exiting abnormally', 'Problem starting AdminServer'],
        exceptions: ['Address already in use', 'Address in use', 'Failed to bind to {}'],
      },
    ],
  },
  {
    kind: 'port-in-use',
    regex: new RegExp(`${LISTEN_FAILED}.*Address (?:already )?in use`),
    cause: ({ address }) =>
      `the address on which it listens for its peers is already in use${formatDetail(simplifyAddress(address))}`,
    fix: () => ({
      general:
        'Check that no other server has the same myid, and stop the process that uses the port (ss -ltnp shows it)',
    }),
  },
  {
    kind: 'port-in-use',
    regex: /^(?=[^]*exiting abnormally)[^]*Address (?:already )?in use/,
    context: /(?:binding|bound) to port \S*:(?<port>\d+)/,
    cause: ({ port }) => `${port ? `its client port ${port}` : 'one of its ports'} is already in use`,
    fix: () => ({
      general: withSettings(
        'clientPort',
      )`Stop the process that uses the port (ss -ltnp shows it), or change clientPort in ${CONFIG_FILE}`,
    }),
    templates: [
      { exceptions: ['Address already in use', 'Address in use', 'Port already in use: {}'], isExternal: true },
    ],
  },
  {
    kind: 'address-not-local',
    regex: new RegExp(`${LISTEN_FAILED}.*(?:Cannot assign requested address|Address not available)`),
    cause: ({ address }) =>
      `it cannot listen on the address of its server.N line${formatDetail(simplifyAddress(address))}, which does not belong to this host: it may have the myid of another member`,
    fix: () => CHECK_SERVER_LINE,
  },
  {
    kind: 'unresolved-name',
    regex: new RegExp(`${LISTEN_FAILED}.*Unresolved address`),
    cause: ({ address }) =>
      `the host name in its own server.N line does not resolve${formatDetail(simplifyAddress(address))}`,
    fix: () => ({
      general:
        'Correct the name or its DNS record. In Kubernetes, set publishNotReadyAddresses: true on the headless Service',
    }),
  },
];

const LOOPBACK = String.raw`(?:127\.[\d.]+|\[?0:0:0:0:0:0:0:1\]?)`;
const REMOTE_PEER = new RegExp(
  String.raw`Cannot open .{0,20}channel to \d+ at election address \S*/(?!${LOOPBACK}:|0\.0\.0\.0:|<)`,
);
/** Apache's log layout shows the client ports in a thread name. Other layouts show them only at startup. */
const THREAD_WITHOUT_PORTS = /QuorumPeer\[myid=\d+\]\(plain=disabled\)\(secure=disabled\)/;
/**
 * Matches any sign that a client port is open. The "binding to port" line alone is not enough, because some
 * configurations turn off its logger.
 */
const CLIENT_PORT_IN_USE = /(?:binding|bound) to port|\((?:plain|secure)=(?!disabled)|Processing \w{4} command/;

function hasNoClientPort(lines: readonly string[]): boolean {
  const hasLine = (pattern: RegExp): boolean => lines.some((line) => pattern.test(line));
  if (hasLine(THREAD_WITHOUT_PORTS)) return true;
  // A server binds its client ports before its election port, or before it is ready if it is standalone.
  return (
    hasLine(/\bclientPort is not set/) &&
    hasLine(/election bind port|Using checkIntervalMs/) &&
    !hasLine(CLIENT_PORT_IN_USE)
  );
}

/**
 * Faults that make a server unreachable, although it keeps running. Any other fatal fault takes precedence over them.
 */
export const UNREACHABLE_ROWS: readonly PatternRow[] = [
  {
    kind: 'election-on-loopback',
    regex: new RegExp(String.raw`election bind port: (?<address>\S*/${LOOPBACK}:\d+)`),
    requires: (lines) => lines.some((line) => REMOTE_PEER.test(line)),
    cause: ({ address }) =>
      `its election port listens on loopback only${formatDetail(simplifyAddress(address))}, where members on other hosts cannot reach it`,
    fix: () => ({
      general: withSettings(
        'server.N',
        'quorumListenOnAllIPs',
      )`Make the name in its own server.N line resolve to its address on the network (see /etc/hosts), or set quorumListenOnAllIPs=true`,
      variables: inNewContainer(
        'Use 0.0.0.0 in its own entry of ZOO_SERVERS, or add quorumListenOnAllIPs=true to ZOO_CFG_EXTRA',
      ),
    }),
  },
  {
    kind: 'no-client-port',
    regex: new RegExp(`${THREAD_WITHOUT_PORTS.source}|secureClientPort is not set`),
    requires: hasNoClientPort,
    cause: () => 'it has no client port: neither clientPort nor its server.N line sets one',
    fix: () => ({
      general: withSettings(
        'clientPort',
        'server.N',
        'myid',
      )`Set clientPort=2181 in ${CONFIG_FILE}, or end each server.N line with ";2181" and check that myid matches one of them`,
      variables: inNewContainers(
        'End each entry of ZOO_SERVERS with ";2181", check that ZOO_MY_ID matches one of them (1 without ZOO_SERVERS), and recreate the containers',
      ),
    }),
    persistsInQuorum: true,
    templates: [
      {
        messages: [
          'Unable to find either secure or unsecure client port in any configs. Terminating.',
          'Client port not found in the server configs',
        ],
        isExternal: true,
      },
    ],
  },
];
