/**
 * The values of `details.reason` of an error, by which code and scripts tell its causes apart. The types are derived
 * from the tables, so a reason cannot exist without its meaning. `docs/json.md` is generated from them.
 */

/** Why a request to the engine failed. `engine/docker/errors.ts` has the exit code of each reason. */
const ENGINE_REASONS = {
  unreachable: 'The engine does not respond, the connection to it was lost, or its swarm has no leader.',
  'permission-denied': 'You may not use the socket of the engine, or an authorization plugin has denied the request.',
  'image-unavailable': 'The image is not on the engine, and cannot or may not be pulled.',
  'no-such-container': 'The container does not exist, or is being removed.',
  'no-such-network': 'The network does not exist.',
  'no-such-volume': 'The volume does not exist.',
  'no-such-image': 'The image does not exist.',
  'no-such-file': 'A path in a container, or the source of a bind mount, does not exist.',
  'name-taken': 'Another container, network, secret or config has that name.',
  'port-taken': 'The host port is in use, or belongs to another ensemble.',
  'network-in-use': 'The network cannot be removed, because containers are connected to it.',
  'volume-in-use': 'The volume cannot be removed, because a container uses it.',
  'network-ambiguous': 'Several networks have that name.',
  'subnet-taken': 'The subnet overlaps that of another network, or the engine has no free subnet.',
  'not-running': 'The container has to be running, but is stopped, paused or restarting.',
  running: 'The container has to be stopped, but is running.',
  'no-manager': 'The engine is not a manager of a swarm.',
  'swarm-locked': 'The manager of the swarm has restarted, and waits for its unlock key.',
  'on-another-host': 'The container is on another host of the swarm, and only the engine there can access it.',
  'disk-full': "The engine's disk is full, or a disk quota is exceeded.",
  other: "The engine has rejected the request for another reason. The message includes the engine's own.",
} as const;

/** Why a request to ZooKeeper failed. `zookeeper/errors.ts` has the exit code of each reason. */
const SESSION_REASONS = {
  'no-node': 'The znode, its parent or the chroot does not exist.',
  'node-exists': 'The znode already exists.',
  'bad-version': 'The znode or key does not have the expected version, or was changed after zkd had read it.',
  'not-empty': 'The znode has children, or there are keys below the key.',
  'no-children-for-ephemerals': 'The znode would be below an ephemeral znode, which cannot have children.',
  'no-auth': 'An ACL does not permit the operation.',
  'auth-failed': 'ZooKeeper has rejected the credentials or requires a login, or the Kerberos login has failed.',
  'invalid-acl': 'The ACL is malformed, or ZooKeeper has rejected it.',
  'invalid-path': 'ZooKeeper does not allow the path.',
  'too-large': 'The data, the request or the transaction exceeds a size limit.',
  unsupported: 'The server, the ensemble, its image or this installation of zkd cannot do this.',
  'connection-lost':
    'There is no connection to ZooKeeper. If `details.outcome` is `unknown`, a write may have been applied.',
  timeout: 'ZooKeeper has not responded in time. If `details.outcome` is `unknown`, a write may have been applied.',
  'session-expired': 'The session has expired, so its ephemeral znodes are gone.',
  closed: 'zkd has already closed the session or the watch.',
} as const;

/** Why a server gave no status. */
const PROBE_FAILURES = {
  'port-closed': 'The connection was refused, or the address cannot be reached.',
  closed: 'The connection was accepted, and closed without a response, as by a proxy with no server behind it.',
  silent: 'The server has not responded in time.',
  'not-serving': 'The server is running, but serves no requests, because it has no quorum.',
  'not-whitelisted': 'The server does not allow the four-letter word, or the same command of ClickHouse Keeper.',
  'certificate-expired': "The server's certificate has expired.",
  'tls-failed': 'The TLS handshake has failed, or only one side uses TLS.',
} as const;

const TARGET_REASONS = {
  'no-ensembles': 'The command names no target, and the engine has no ensemble.',
  'ensemble-not-chosen':
    'You have to name the ensemble, because there are several, the variables disagree, or the command requires it.',
  'no-such-ensemble': 'The ensemble does not exist.',
  'not-managed': 'The command works only on ensembles that zkd has created, and the target is not one.',
  'out-of-reach': "The ensemble's members cannot be reached from where zkd runs.",
  'no-servers': '`--docker` has found no ZooKeeper server.',
  'servers-not-chosen': '`--docker` matches several projects, containers, servers or ensembles.',
  'several-ensembles': 'The addresses belong to servers that do not form one ensemble.',
  'load-balancer': 'The address is that of a load balancer, and the command needs that of each server.',
  'tunnel-failed': 'The tunnel, or the access to Kubernetes, has failed, so nothing is known about the servers.',
  'kube-forbidden': 'Kubernetes has denied the request. `details.permission` names what is missing.',
  'kube-not-found': 'The object does not exist on Kubernetes, or no ZooKeeper was found there.',
  'kube-not-running': "The pod's container is not running.",
  'kube-node-unreachable': "Kubernetes cannot reach the pod's node.",
  'kube-no-response': '`kubectl exec` has not responded.',
  'kube-exec-failed': 'Kubernetes cannot run a command in the pod.',
  'kube-port-unknown': "zkd cannot determine the servers' client port, and the one that it guessed does not work.",
} as const;

const ENSEMBLE_REASONS = {
  claimed: 'Another zkd process is working on the ensemble or its files. Run the command again afterwards.',
  'no-such-member': 'The ensemble has no such member.',
  'no-session': 'The members have no session that the fault could expire.',
  'not-reloaded': 'A member has not reloaded its trust store in time after a change of the users.',
  'lost-record': "The ensemble's volumes exist, but the record of its settings is lost.",
  'unfinished-adoption': 'The adoption of copied volumes is in progress, or was interrupted.',
  'unfinished-restore': 'A restore of the ensemble is in progress, or was interrupted.',
  'damaged-files': 'A transaction log is damaged or missing, so the backup would be incomplete.',
  unloadable: 'ZooKeeper cannot load the data.',
  'out-of-memory': 'The temporary server that loads the data has run out of memory.',
  'newer-format': 'A newer release of zkd has stored the data, in a format that this release cannot read.',
} as const;

const TREE_REASONS = {
  'invalid-export': 'The export is malformed, damaged or truncated.',
  'invalid-folder': 'Some files of the folder cannot be imported, so nothing was written.',
  'other-kind': 'The znode exists, but is of another kind than the one to write, such as a container or a TTL znode.',
  'too-deep': 'The path has too many levels. A very deep tree keeps the servers from starting.',
  vanished: 'Another client keeps creating and removing the znode.',
  'no-quota': 'The znode has no quota.',
  'nested-quota': 'A znode above or below this one already has a quota.',
  'invalid-quota': 'The znode in which ZooKeeper stores the quota has invalid data.',
} as const;

/** Why a lock or a leadership was lost. */
const LOSS_REASONS = {
  unproven: 'The lock or leadership is lost, because the servers have not confirmed the session in time.',
  expired: 'The lock or leadership is lost, because the session has expired.',
  removed: "Another client has deleted the contender's znode.",
} as const;

const RECIPE_REASONS = {
  held: 'The lock was still held when the wait ended.',
  unguarded: 'zkd has given up the lock or leadership, because the watchdog process that guards the command exited.',
  'no-contenders': "The znode's children are not contenders of a known kind of lock or election.",
  'other-recipe': 'Another recipe uses the path, and the two would not exclude each other.',
  'out-of-numbers': 'The path has no sequence numbers left, so two clients could hold it at once.',
  'same-number': 'Another contender has the same sequence number. Run the command again to get a new one.',
} as const;

const SERVICE_REASONS = {
  'not-registered': 'No such instance or container is registered.',
  'network-not-chosen': 'Several networks match, so you have to name one with `--network`.',
  superseded: 'An agent that zkd has started gives way to another one, or cannot repeat the stored rules.',
  'no-agent': 'No agent is running that would put a restarted container back into service.',
  'unfinished-rollout': 'A container was not restarted, because a rollout of its service has not finished.',
  'lease-lost': 'The command has stopped, because it may no longer hold the lease for changing these containers.',
  unwell: 'A container has crashed, is unhealthy, or has not become healthy in time.',
  'no-key': 'The configuration key does not exist.',
  'failed-with-file': 'A container has failed after it had received a configuration file.',
  gone: 'A container was stopped or removed during the delivery of its file.',
  'unknown-user': "A file with secret keys needs `--owner`, because the container's user is not in its `/etc/passwd`.",
} as const;

const BALANCER_REASONS = {
  'no-answer': 'HAProxy does not respond, or zkd cannot control it.',
  refused: 'HAProxy has rejected the new configuration, so nothing was changed.',
  failed: 'HAProxy has not started with the new configuration, and runs with the previous one.',
  unproven: 'HAProxy has not started with the new configuration, and zkd cannot confirm that the previous one runs.',
} as const;

const COMPOSE_REASONS = {
  'compose-missing': '`docker compose` does not run.',
  'compose-too-old': 'The release of Docker Compose is too old.',
  'compose-failed': '`docker compose` has failed, or has rejected the file. The message is its own.',
  'resource-differs': 'The file changes the definition of a network or a volume that is in use.',
  'late-data': 'An old replica has written to an anonymous volume during its replacement. Run the command again.',
} as const;

/** The meanings of all reasons, by the titles of their sections in the manual. */
export const REASONS = {
  'The target': TARGET_REASONS,
  'The container engine': ENGINE_REASONS,
  'Requests to ZooKeeper': SESSION_REASONS,
  'The status of a server': PROBE_FAILURES,
  'Ensembles and backups': ENSEMBLE_REASONS,
  'Trees and quotas': TREE_REASONS,
  'Locks and leaders': { ...RECIPE_REASONS, ...LOSS_REASONS },
  'Services and configuration': SERVICE_REASONS,
  'Load balancers': BALANCER_REASONS,
  'Compose projects': COMPOSE_REASONS,
} as const;

type Section = keyof typeof REASONS;

export type Reason = { [Title in Section]: keyof (typeof REASONS)[Title] }[Section];
export type EngineErrorReason = keyof typeof ENGINE_REASONS;
export type SessionReason = keyof typeof SESSION_REASONS;
export type ProbeFailure = keyof typeof PROBE_FAILURES;
export type LossReason = keyof typeof LOSS_REASONS;
