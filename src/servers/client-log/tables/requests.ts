/** The errors of single requests, as the Java client, zkCli.sh and kazoo print them. */
import { manualPage } from '../../../runtime/manual.js';
import type { TableRow } from './row.js';
import { CONFIG_FILE, withSettings } from '../../server-log/index.js';

export const REQUEST_ROWS: readonly TableRow[] = [
  {
    family: 'no-auth',
    nature: 'cause',
    messages: [
      'KeeperErrorCode = NoAuth',
      'Insufficient permission : /',
      'Authentication is not valid : /',
      'kazoo.exceptions.NoAuthError',
      'Client does not have authorisation to {} node at path',
    ],
    explanation: "the ACL of a znode does not allow the request for this client's identity",
    fix: "Compare the client's credentials with the ACL of that znode, or of its parent if the client creates or deletes it",
  },
  {
    family: 'invalid-acl',
    nature: 'cause',
    messages: ['KeeperErrorCode = InvalidACL', 'Acl is not valid : /', 'kazoo.exceptions.InvalidACLError'],
    explanation:
      'the server rejects an ACL: it grants access to the creator although the client has not authenticated, or its scheme is unknown',
    fix: 'Make the client authenticate before it creates znodes, and check that the servers have an authProvider for the scheme',
  },
  {
    family: 'quota',
    nature: 'cause',
    messages: ['KeeperErrorCode = Quota has exceeded', 'Quota has exceeded : /', 'kazoo.exceptions.QuotaExceededError'],
    explanation: 'the request exceeds a hard quota',
    fix: 'Delete znodes below the path of the quota, or raise it with "zkd znode quota set"',
  },
  {
    family: 'unknown-error-code',
    nature: 'cause',
    errors: ['Invalid error code', 'Invalid exception code', 'KeeperException$Code.ordinal()'],
    explanation:
      'the client library is too old for an error of the server: an exceeded quota, a throttled request, or required authentication',
    fix: 'Upgrade the client library to see the error',
  },
  {
    family: 'unimplemented',
    nature: 'cause',
    messages: ['KeeperErrorCode = Unimplemented', 'kazoo.exceptions.UnimplementedError'],
    explanation: 'the server does not know the request: it is older than the client library, or TTL nodes are disabled',
    fix: withSettings(
      'extendedTypesEnabled',
    )`Upgrade the servers, or use a client library for their version. For TTL nodes, set extendedTypesEnabled=true in ${CONFIG_FILE}`,
  },
  {
    family: 'missing-chroot',
    nature: 'cause',
    messages: [
      'KeeperErrorCode = NoNode for /{end}',
      'Node does not exist: /{end}',
      'chroot was specified in ZkHost but',
    ],
    explanation: 'the chroot at the end of the connection string does not exist',
    fix: 'Correct the connection string, or create that znode with a client that has no chroot',
  },
  {
    family: 'read-only',
    nature: 'cause',
    messages: ['Not a read-only call', 'NotReadOnlyCallError', 'Read/write client got connected to read-only server'],
    explanation: 'the server is read-only, because it has no quorum',
    fix: 'Restore the quorum of the ensemble',
  },
  {
    family: 'throttled',
    nature: 'cause',
    messages: ['Op throttled due to high load'],
    explanation: 'the server dropped a request that had waited too long, because it is overloaded',
    fix: 'Find the busiest clients with "zkd cluster top"',
  },
  {
    family: 'reconfig',
    nature: 'cause',
    messages: ['KeeperErrorCode = Reconfig is disabled'],
    explanation: 'the servers do not allow a dynamic reconfiguration',
    fix: withSettings('reconfigEnabled')`Set reconfigEnabled=true in ${CONFIG_FILE} of all servers`,
  },
  {
    family: 'invalid-path',
    nature: 'cause',
    messages: ['Path must start with / character', 'Path must not end with / character', 'Invalid path string "'],
    explanation: 'a path, or the chroot in the connection string, is not valid',
    fix: 'Correct it. A chroot appears only once, after the last address: HOST:PORT,HOST:PORT/CHROOT',
  },
  {
    family: 'ephemeral-parent',
    nature: 'cause',
    messages: ['NoChildrenForEphemerals', 'Ephemerals cannot have children'],
    explanation: 'the client creates a znode below an ephemeral one',
    fix: 'Create the parent as a persistent or a container znode',
  },
  {
    family: 'ephemeral-taken',
    nature: 'cause',
    messages: [
      'Error while creating ephemeral at {}, node already exists and owner',
      'A broker is already registered on the path',
    ],
    explanation:
      'an ephemeral znode belongs to another session: that of the previous process, which has not expired yet, or that of a process with the same id',
    fix: `Wait for the session timeout before a restart. If the znode is still there, another live broker has this id, and the copy needs a new one. Both may have acknowledged messages, so keep the folders of both, and follow "Two brokers with one id" in ${manualPage('kafka.md')}`,
  },
  {
    family: 'whitelist',
    nature: 'cause',
    messages: ['is not executed because it is not in the whitelist', 'towards ZK host {} Add this line to the'],
    explanation: 'the server does not allow a four-letter word that the client sends',
    fix: withSettings(
      '4lw.commands.whitelist',
    )`Add that word to 4lw.commands.whitelist in ${CONFIG_FILE}. Solr needs mntr, conf and ruok`,
  },
  {
    family: 'no-node',
    nature: 'symptom',
    messages: ['KeeperErrorCode = NoNode', 'Node does not exist: /', 'kazoo.exceptions.NoNodeError'],
    explanation: 'a znode or its parent does not exist',
    fix: 'Check the path, the chroot in the connection string, and that the program that creates the znode has run',
  },
  {
    family: 'node-exists',
    nature: 'symptom',
    messages: ['KeeperErrorCode = NodeExists', 'Node already exists: /', 'kazoo.exceptions.NodeExistsError'],
    explanation:
      'a znode exists already. If it is ephemeral, the session of an earlier process may not have expired yet',
    fix: 'Find its owner with "zkd znode stat"',
  },
  {
    family: 'conflict',
    nature: 'symptom',
    messages: [
      'KeeperErrorCode = BadVersion',
      'KeeperErrorCode = Directory not empty',
      'version No is not valid : /',
      'Node not empty: /',
      'kazoo.exceptions.BadVersionError',
      'kazoo.exceptions.NotEmptyError',
    ],
    explanation: 'a znode has another version or more children than the client expected',
    fix: 'Check whether another client changes the same znode',
  },
  {
    family: 'request-timeout',
    nature: 'symptom',
    messages: ['KeeperErrorCode = OperationTimeout', 'Timeout error occurred for the packet', 'KazooTimeoutError'],
    explanation: 'a request got no response within the time limit of the client',
  },
  {
    family: 'session-moved',
    nature: 'symptom',
    messages: ['KeeperErrorCode = Session moved', 'kazoo.exceptions.SessionMovedError'],
    explanation: 'a request arrived on an old connection, after its session had moved to another server',
    fix: 'Check that no two processes share a session id, and that no proxy keeps old connections open',
  },
  {
    family: 'rejected-request',
    nature: 'symptom',
    messages: ['KeeperErrorCode = ', 'Arguments are not valid : /', 'kazoo.exceptions.'],
    explanation: 'the server rejected a request',
  },
];

/** These messages can have any exception, so they apply only if no other row does. */
export const CALLBACK_ROW: TableRow = {
  family: 'callback',
  nature: 'symptom',
  errors: [
    'Error while calling watcher',
    'Listener ({}) threw an exception',
    'The leader threw an exception',
    'Error in connection state listener',
    'Exception in worker queue thread',
    'Error handling event ZkEvent',
    'ConnectionStateManager queue full',
  ],
  explanation: 'a watcher or a listener of the application has failed or blocks, so it may have missed an event',
  fix: "Read the stack trace, and correct the application's callback",
};
