/** The messages about a connection that cannot be opened or is lost, and about the end of a session. */
import { MIB } from '../../../runtime/bytes.js';
import type { TableRow } from './row.js';

const PACKET_LENGTH = ['Packet len{}{number} is out of range'];
/** A larger length is the start of a response in another protocol. */
const MAX_RESPONSE_BYTES = 256 * MIB;
/** The first two bytes of a TLS alert. */
const TLS_ALERT = 0x1503;

export const CLIENT_PAUSED: TableRow = {
  family: 'client-paused',
  nature: 'cause',
  explanation: "the client's own process was probably paused, so it sent no heartbeats in time",
  fix: "Look for long garbage collections, swapping, a CPU limit or a suspended machine on the client's side, or raise its session timeout",
};

export const HANDSHAKE_CLOSED: TableRow = {
  family: 'handshake-closed',
  nature: 'transient',
  messages: ['additional data from server sessionid 0x0,', 'channel for sessionid 0x0 is lost'],
  explanation:
    'the server accepts the connection, but closes it without a session: it has no quorum, it is at its connection limit, only one side uses TLS, or a proxy has no server behind it',
};

export const RECONNECT_CLOSED: TableRow = {
  family: 'reconnect-closed',
  nature: 'transient',
  explanation:
    'the server closes the connection when the client tries to resume its session: it has no quorum, it is at its connection limit, or it has older data than the client has seen',
};

export const CONNECT_TIMEOUT: TableRow = {
  family: 'connect-timeout',
  nature: 'transient',
  messages: ['have not heard from server in {}ms for session{}id 0x0{end}'],
  errors: [
    'ConnectException: Connection timed out',
    'ConnectException: Operation timed out',
    'ConnectTimeoutException',
  ],
  explanation:
    'an attempt to connect timed out: a firewall drops the packets, the address is wrong, or the server is frozen',
  fix: 'Check the address, and the firewalls and network policies between the client and the server',
};

export const EXPIRED: TableRow = {
  family: 'expired',
  nature: 'symptom',
  messages: [
    'Unable to reconnect to ZooKeeper service, session {} has expired',
    'KeeperErrorCode = Session expired',
    'Session expired event received',
    'state:Expired',
    'zookeeper state changed (Expired)',
    'Zookeeper session {}, state: EXPIRED_SESSION',
    'kazoo.exceptions.SessionExpiredError',
    'Session timeout has elapsed while SUSPENDED',
    'State change: LOST',
    'received expired from ZooKeeper',
    'Our previous ZooKeeper session was expired',
  ],
  errors: ['Session has expired', 'Session expired'],
  explanation:
    'the session expired, with its ephemeral znodes and locks, because the client and the servers had no contact for the session timeout',
  fix: 'Look for a pause of the client, a network outage or an outage of the servers just before. The application must open a new session',
};

export const CONNECTION_CAUSES: readonly TableRow[] = [
  {
    family: 'old-client',
    nature: 'cause',
    // Only Java 14 and later print this suffix, and only clients before 3.6 print "unexpected error".
    messages: [
      'Unable to canonicalize address {number}.{}/<unresolved>',
      'for server {}/<unresolved>:{}, unexpected error, closing socket',
    ],
    explanation: 'this ZooKeeper 3.4 client cannot resolve any address on Java 14 or later',
    fix: 'Upgrade the ZooKeeper library of the client to 3.5 or later, or run it on Java 11',
  },
  {
    family: 'unresolved-name',
    nature: 'cause',
    messages: ['Unable to resolve address: ', 'Unable to canonicalize address ', 'Cannot resolve {}: [Errno'],
    errors: ['UnknownHostException', 'UnresolvedAddressException'],
    explanation: 'the name of a server does not resolve on the client',
    fix: 'Correct the connection string. The name of a container or a pod resolves only in its own network, and only while it runs',
  },
  {
    family: 'invalid-address',
    nature: 'cause',
    messages: ['A HostProvider may not be empty', 'Connect string cannot be null or empty'],
    explanation: 'the connection string has no usable address',
    fix: 'Set it to HOST:PORT,HOST:PORT, with names that resolve on the client',
  },
  {
    family: 'tls-port',
    nature: 'cause',
    messages: PACKET_LENGTH,
    accepts: (length) => length >>> 16 === TLS_ALERT,
    explanation: 'the client connects to a TLS port without TLS',
    fix: 'Enable TLS in the client (zookeeper.client.secure=true), or use the plain port',
  },
  {
    family: 'other-protocol',
    nature: 'cause',
    messages: PACKET_LENGTH,
    accepts: (length) => length < 0 || length > MAX_RESPONSE_BYTES,
    explanation: "the program at that address responds in another protocol than ZooKeeper's, such as HTTP",
    fix: "Use the server's clientPort, and not the port of its AdminServer or of an HTTP proxy",
  },
  {
    family: 'large-response',
    nature: 'cause',
    messages: PACKET_LENGTH,
    errors: ['Unreasonable length = '],
    explanation:
      "a response is larger than the client's jute.maxbuffer, because a znode has too much data or too many children",
    fix: 'Start the client with -Djute.maxbuffer=BYTES above that length, and find the znode with "zkd znode find / --min-size 1m", or with --min-children 10000 instead',
  },
  {
    family: 'xid-order',
    nature: 'cause',
    messages: ['Xid out of order. Got Xid', 'Nothing in the queue, but got', 'xids do not match, expected'],
    explanation: 'a response does not belong to the request that the client waits for',
    fix: 'Check that the servers are not older than the client library, and that no forked process shares the connection',
  },
  {
    family: 'client-resources',
    nature: 'cause',
    errors: ['Too many open files', 'OutOfMemoryError', 'Cannot assign requested address'],
    explanation: 'the client has run out of memory, threads, file descriptors or local addresses',
    fix: 'Check that the application closes its ZooKeeper clients, and raise its limits',
  },
  {
    family: 'client-libraries',
    nature: 'cause',
    errors: ['NoClassDefFoundError', 'ClassNotFoundException', 'NoSuchMethodError', 'NoSuchFieldError'],
    explanation: 'a library of the client is missing, or its version does not fit the others',
    fix: 'Put one version each of ZooKeeper, Curator and Netty on the class path. Curator 5 requires ZooKeeper 3.5 or later',
  },
];

export const CONNECTION_FAILURES: readonly TableRow[] = [
  EXPIRED,
  {
    family: 'refused',
    nature: 'transient',
    messages: ['socket connection error: Connection refused', 'Socket error occurred: {}: Connection refused'],
    errors: ['Connection refused', 'ConnectException: 拒绝连接', 'actively refused'],
    explanation:
      'the connection is refused: no server listens at that address, because it is down or the address is wrong',
    fix: 'Check that the server runs, and that the connection string has its host and clientPort. In a container, localhost is the container itself',
  },
  {
    family: 'unreachable',
    nature: 'transient',
    errors: [
      'No route to host',
      'NoRouteToHostException',
      'Network is unreachable',
      'Host is unreachable',
      'Host is down',
    ],
    explanation:
      "the server's host is unreachable: it is down, its address has changed, or a firewall rejects the client",
    fix: 'Check the address and the firewall. A Java client before 3.4.13 must be restarted if an address has changed',
  },
  CONNECT_TIMEOUT,
  {
    family: 'no-response',
    nature: 'transient',
    messages: ['have not heard from server in {number}ms', 'outstanding heartbeat ping not received'],
    errors: ['socket time-out', 'Connection timed out'],
    explanation:
      'the client heard nothing from its server in time: the server, the network or the client itself stalled',
  },
  HANDSHAKE_CLOSED,
  {
    family: 'disconnected',
    nature: 'transient',
    messages: [
      'Unable to read additional data from server',
      'channel for sessionid {} is lost',
      'Connection dropped: socket connection',
    ],
    errors: [
      'Connection reset',
      'Broken pipe',
      'forcibly closed',
      'connection was aborted',
      'channel has been closed',
      'ClosedChannelException',
    ],
    explanation:
      "the server closed the connection: it stopped or lost its quorum, or a request was larger than the server's jute.maxbuffer",
  },
  {
    family: 'not-connected',
    nature: 'symptom',
    messages: [
      'Unable to connect to zookeeper server',
      'ZooKeeperClientTimeoutException',
      'Timed out waiting for connection while in state',
      'Could not connect to ZooKeeper',
      'zookeeper not connected',
      'Connection timed out for connection string',
      'Connection attempt unsuccessful after',
      'KazooTimeoutError: Connection time-out',
      'Failed connecting to Zookeeper within the connection retry policy',
    ],
    errors: ['Unable to open socket to '],
    explanation: 'the client could not connect to any server in time',
    fix: "Check the connection string, and that the servers have a quorum. The client's lines at level INFO show why each attempt failed",
  },
  {
    family: 'connection-loss',
    nature: 'symptom',
    messages: [
      'KeeperErrorCode = ConnectionLoss',
      'kazoo.exceptions.ConnectionLoss',
      'kazoo.exceptions.ConnectionClosedError',
      'kazoo.retry.RetryFailedError',
      'Background operation retry gave up',
      'Background retry gave up',
      'Lost connection while trying to acquire lock',
    ],
    explanation: 'a request failed, because the client had no connection or lost it before the response',
    fix: 'Check that the client can reach a server that has a quorum. If only one request fails, it may be larger than jute.maxbuffer',
  },
  {
    family: 'suspended',
    nature: 'symptom',
    messages: [
      'State change: SUSPENDED',
      'state:Disconnected',
      'state changed (Disconnected)',
      'Zookeeper connection lost',
    ],
    errors: ['Transition to CONNECTING', 'Closing socket connection. Attempting reconnect', 'and attempting reconnect'],
    explanation: 'the client lost its connection, or could not open one',
  },
];
