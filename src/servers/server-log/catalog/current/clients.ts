/** The messages about the connections, sessions and requests of clients. */
import { CLOSED_CONNECTION, NO_EXCEPTION, type MessageRow } from '../row.js';

/** The messages with which the server closes a connection, in all versions. The exception gives the reason. */
export const CLOSE_MESSAGES = ['Close of session 0x{}', 'Closing connection to {}'];
/** Matches a length of 300 MB or more, or a negative one. These are the first four bytes of another protocol. */
export const OTHER_PROTOCOL = /^Len error(?: |\. A message from \S+ with advertised length of )(?:-|[3-9]\d{8}|\d{10})/;
/** Matches the length that results from the first four bytes of a TLS handshake. */
export const TLS_HANDSHAKE = /^Len error(?: |\. A message from \S+ with advertised length of )36929\d{4}\b/;

export const CLIENT_ROWS: readonly MessageRow[] = [
  {
    family: 'client-disconnected',
    nature: 'harmless',
    messages: ['Unexpected exception'],
    exceptions: ['EndOfStreamException'],
    explanation:
      'a client or a probe closed its connection without closing a session, as port checks and exiting programs do',
  },
  {
    family: 'client-disconnected',
    nature: 'harmless',
    messages: ['Unexpected exception'],
    exceptions: [NO_EXCEPTION],
    logger: 'NIOServerCnxn',
    explanation:
      'a client or a probe closed its connection without closing a session, as port checks and exiting programs do',
  },
  {
    family: 'client-disconnected',
    nature: 'harmless',
    messages: [
      ...CLOSE_MESSAGES,
      'Exception caught',
      'Error sending data synchronously',
      'Error in running command',
      'Error closing a command socket',
      'Exception while establishing session, closing',
      'FIXMSG',
      'IO exception while sending response',
    ],
    exceptions: CLOSED_CONNECTION,
    explanation:
      'a client or a probe dropped its connection. A client that is still running reconnects and keeps its session',
  },
  {
    family: 'client-disconnected',
    nature: 'harmless',
    messages: [
      'CancelledKeyException causing close of session: 0x{}',
      'trying to do i/o on a null socket for session: 0x{}',
      'channelRead() on a closed or closing NettyServerCnxn',
      'Missing session 0x{} for validation',
      'Unexpected remote address {} when removing cnxn {}',
      'Unexpected exception. Destruction averted.',
      'Error cancelling command selection key',
      'Ignoring exception closing cnxn session id 0x{}',
      'Ignoring exception closing cnxn sessionid 0x{}',
      'Unable to set socket linger to 0, socket close may stall in CLOSE_WAIT',
      'exception during session close',
    ],
    exceptions: [NO_EXCEPTION, 'CancelledKeyException', ...CLOSED_CONNECTION],
    explanation: 'a connection was closed while the server was still using it, which affects no other client',
  },
  {
    family: 'client-disconnected',
    nature: 'harmless',
    messages: ['Unexpected exception', 'Ignoring unexpected runtime exception'],
    exceptions: ['CancelledKeyException'],
    explanation: 'a connection was closed while the server was still using it, which affects no other client',
  },
  {
    family: 'other-protocol',
    nature: 'harmless',
    messages: CLOSE_MESSAGES,
    exceptions: [TLS_HANDSHAKE],
    explanation:
      'something started a TLS handshake on the plain client port, and was disconnected. Clients with TLS need the secureClientPort',
  },
  {
    family: 'other-protocol',
    nature: 'harmless',
    messages: CLOSE_MESSAGES,
    exceptions: [OTHER_PROTOCOL],
    explanation:
      'something sent HTTP or another protocol to the client port, as scanners and HTTP checks do, and was disconnected',
  },
  {
    family: 'not-serving',
    nature: 'transient',
    messages: CLOSE_MESSAGES,
    exceptions: ['ZooKeeperServer not running', 'ZK down'],
    explanation: 'it turned a client away because it was not serving: it was starting, or had no quorum',
  },
  {
    family: 'not-serving',
    nature: 'transient',
    messages: ['Closing connection to {} because the server is not ready'],
    explanation: 'it turned a client away because it was not serving: it was starting, or had no quorum',
  },
  {
    family: 'client-connection',
    nature: 'symptom',
    messages: [...CLOSE_MESSAGES, 'Exception caught'],
    exceptions: ['Connection timed out', '{} failed: Connection timed out', 'No route to host'],
    explanation: "the connection to a client timed out, so the client's host or the network between them failed",
  },
  {
    family: 'client-connection',
    nature: 'symptom',
    messages: [
      ...CLOSE_MESSAGES,
      'Unexpected exception in receive',
      'Exception while establishing session, closing',
      'Unable to closeSession() for session: 0x{}',
    ],
    explanation: 'it closed the connection of a client after an error',
  },
  {
    family: 'old-client',
    nature: 'harmless',
    messages: ['Connection request from old client {}; will be dropped if server is in r-o mode'],
    explanation: 'the client uses the protocol without the read-only flag, which matters only on a read-only server',
  },
  {
    family: 'connection-throttle',
    nature: 'cause',
    messages: ['Closing session 0x{}'],
    exceptions: ['ClientCnxnLimitException'],
    explanation: 'it rejects new connections because they arrive faster than its connection throttle allows',
    fix: 'Look for clients that reconnect in a loop. Otherwise raise zookeeper.connection_throttle_tokens',
  },
  {
    family: 'session-password',
    nature: 'symptom',
    messages: ['Incorrect password from {} for session 0x{}'],
    explanation:
      'a client tried to resume a session with a wrong password, so it was told that the session has expired',
  },
  {
    family: 'internal-request',
    nature: 'symptom',
    messages: ['Received deleteContainer opcode from client session 0x{}, rejecting.'],
    explanation: 'it rejected a request that only servers may make, which no ordinary client library sends',
  },
  {
    family: 'wrong-ensemble',
    nature: 'cause',
    messages: ['Unexpected ensemble name: ensemble name: {} client ip: {}'],
    explanation: 'it rejected a client that expects an ensemble of another name',
    fix: 'Correct the connection string of that client, or add the name to zookeeper.ensembleAuthName',
  },
  {
    family: 'unknown-request',
    nature: 'cause',
    messages: ['Received packet at server of unknown type {}', 'unknown type {}'],
    explanation: 'a client sent a type of request that this version does not have',
    fix: 'Upgrade the servers, or use a client library that matches their version',
  },
  {
    family: 'unknown-request',
    nature: 'cause',
    messages: ['Received an invalid flag value: {} to convert to a CreateMode'],
    explanation: 'a client tried to create a type of znode that this version does not have',
    fix: 'Upgrade the servers, or use a client library that matches their version',
  },
  {
    family: 'failed-request',
    nature: 'symptom',
    messages: [
      'Failed to process {}',
      'Dumping request buffer for request type {}: 0x{}',
      'This really should be impossible.',
      'Uncaught exception in authWriteRequest with:',
      'IOException : {}',
    ],
    explanation: 'it could not process a request, and returned a marshalling error to the client',
  },
  {
    family: 'failed-request',
    nature: 'symptom',
    messages: ['Unable to process request', 'Unexpected error in upgrade'],
    explanation: 'it could not pass a request on for processing',
  },
  {
    family: 'local-session',
    nature: 'symptom',
    messages: ['Error creating upgrade request'],
    explanation: "it could not turn a local session into a global one, so the client's ephemeral znode was not created",
  },
  {
    family: 'quota',
    nature: 'cause',
    messages: ['Missing node for stat {}', 'Missing quota stat node {}', 'Missing limit node for quota {}'],
    explanation: 'a quota is incomplete, because one of its znodes below /zookeeper/quota is missing',
    fix: 'Remove that quota and set it again, with "zkd znode quota"',
  },
  {
    family: 'invalid-acl',
    nature: 'cause',
    messages: ['Input string does not resemble an IPv4 or IPv6 address: {}', 'Fail to parse {} as IPv6 address: {}'],
    explanation: 'a client used an ACL with an invalid IP address',
    fix: 'Correct the ACL of the scheme "ip" in that client',
  },
  {
    family: 'watches',
    nature: 'symptom',
    messages: ['Waiting for dead watchers cleaning'],
    explanation: 'connections with watches close faster than it can remove their watches',
  },
  {
    family: 'watches',
    nature: 'symptom',
    messages: ['inconsistent watch table for watcher {}, {} not in path list'],
    explanation: 'its two tables of watches disagree about a watch that it has triggered',
  },
  {
    family: 'ephemeral-removed',
    nature: 'harmless',
    messages: ['Ignoring NoNodeException for path {} while removing ephemeral for dead session {}'],
    explanation: 'an ephemeral znode was already gone when its session ended',
  },
  {
    family: 'accept-failed',
    nature: 'symptom',
    messages: [
      'Error accepting new connection: {exception}',
      'Ignoring unexpected runtime exception',
      'Ignoring IOException while selecting',
      'Unexpected ops in accept select {}',
      'Unexpected ops in select {}',
    ],
    explanation: 'an error occurred while it accepted or polled the connections of clients',
  },
  {
    family: 'read-only-mode',
    nature: 'transient',
    messages: [
      'Not starting Read-only server as startup follows shutdown!',
      'Submitting global closeSession request for session 0x{} in ReadOnly mode',
    ],
    explanation: 'it entered or left read-only mode, because it had lost its quorum',
  },
  {
    family: 'read-only-mode',
    nature: 'symptom',
    messages: ['FAILED to start ReadOnlyZooKeeperServer'],
    explanation: 'it has no quorum, and could not start to serve read-only clients either',
  },
];
