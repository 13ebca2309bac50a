/** The values of `details.reason` of an error, by which code and scripts tell its causes apart. */

/**
 * Why a request to the engine failed, in `details.reason` of the ZkdError. Exit code by reason:
 * - `unreachable`, `permission-denied`, `image-unavailable`: engine-unavailable (5); `image-unavailable` includes the
 *   engine's message
 * - `no-such-container`, `no-such-network`, `no-such-volume`, `no-such-image`, `no-such-file`: not-found (3)
 * - `name-taken`, `port-taken` (details `port`, `address` if the engine reports them), `network-in-use`,
 *   `volume-in-use`, `network-ambiguous`, `subnet-taken`, `not-running`, `running` (removing a running container
 *   without force): conflict (4)
 * - `swarm-locked`: refused (12): the manager has restarted, and waits for its key
 * - `no-manager`, `on-another-host`: refused (12): the engine does not manage a swarm, or only the engine of another
 *   host can do it
 * - `disk-full`, `other`: failure (1), with the engine's message
 */
export type EngineErrorReason =
  | 'unreachable'
  | 'permission-denied'
  | 'image-unavailable'
  | 'no-such-container'
  | 'no-such-network'
  | 'no-such-volume'
  | 'no-such-image'
  | 'no-such-file'
  | 'name-taken'
  | 'port-taken'
  | 'network-in-use'
  | 'volume-in-use'
  | 'network-ambiguous'
  | 'subnet-taken'
  | 'not-running'
  | 'running'
  | 'no-manager'
  | 'swarm-locked'
  | 'on-another-host'
  | 'disk-full'
  | 'other';

/** Why a request failed: `details.reason` of its error. The comments name the error's code. */
export type SessionReason =
  | 'no-node' // not-found
  | 'node-exists' // conflict
  | 'bad-version' // conflict
  | 'not-empty' // conflict
  | 'no-children-for-ephemerals' // conflict
  | 'no-auth' // denied
  | 'auth-failed' // denied
  | 'invalid-acl' // usage
  | 'invalid-path' // usage
  | 'too-large' // usage
  | 'unsupported' // failure: the server cannot do this
  | 'connection-lost' // zookeeper-unavailable
  | 'timeout' // zookeeper-unavailable: no response before the timeout
  | 'session-expired' // zookeeper-unavailable
  | 'closed';

export type LossReason =
  /** The servers did not confirm the session in time, so it may have expired. */
  | 'unproven'
  /** The servers reported that the session has expired. */
  | 'expired'
  /** Another client deleted the contender's node. */
  | 'removed';

/** Why a server gave no status. */
export type ProbeFailure =
  | 'port-closed'
  | 'closed'
  | 'silent'
  | 'not-serving'
  | 'not-whitelisted'
  | 'certificate-expired'
  | 'tls-failed';

type EnsembleReason =
  | 'claimed'
  | 'ensemble-not-chosen'
  | 'lost-record'
  | 'no-ensembles'
  | 'no-session'
  | 'no-such-ensemble'
  | 'no-such-member'
  | 'not-managed'
  | 'not-reloaded'
  | 'out-of-reach'
  | 'unfinished-adoption'
  | 'unfinished-restore';
type BalancerReason = 'no-answer' | 'refused' | 'failed' | 'unproven';
type RecipeReason =
  | 'held'
  | 'no-contenders'
  | 'other-recipe'
  | 'out-of-numbers'
  | 'same-number'
  | 'several-ensembles'
  | 'unguarded';
type DataReason =
  | 'load-balancer'
  | 'damaged-files'
  | 'newer-format'
  | 'invalid-export'
  | 'other-kind'
  | 'too-deep'
  | 'vanished'
  | 'unloadable'
  | 'out-of-memory'
  | 'no-key';
type TreeReason = 'no-quota' | 'nested-quota' | 'invalid-quota' | 'invalid-folder';
type RegistryReason = 'network-not-chosen' | 'not-registered' | 'superseded';
type DeliveryReason = 'failed-with-file' | 'gone' | 'no-agent' | 'unfinished-rollout' | 'unknown-user' | 'unwell';
/** A command has stopped, because it may no longer hold the lease for its changes. */
type LeaseReason = 'lease-lost';
/** Why a compose project cannot be read or changed. */
type ProjectReason = 'compose-failed' | 'compose-missing' | 'compose-too-old' | 'resource-differs';
/** An old replica has written to an anonymous volume that its replacement does not have. */
type ReplacementReason = 'late-data';
type ModuleReason =
  | ProjectReason
  | LeaseReason
  | ReplacementReason
  | EnsembleReason
  | BalancerReason
  | RecipeReason
  | LossReason
  | DataReason
  | RegistryReason
  | DeliveryReason;

/** Why `--docker` selects no servers. */
type ServerSearchReason = 'no-servers' | 'servers-not-chosen';

/** The tunnel to the servers is broken, so nothing is known about them. */
type TunnelReason = 'tunnel-failed';

/** Why Kubernetes gives no access to an object or a container. */
type KubernetesReason =
  | 'kube-forbidden'
  | 'kube-not-found'
  | 'kube-not-running'
  | 'kube-node-unreachable'
  | 'kube-no-response'
  | 'kube-exec-failed'
  | 'kube-port-unknown';

export type Reason =
  | EngineErrorReason
  | SessionReason
  | ProbeFailure
  | ServerSearchReason
  | TunnelReason
  | KubernetesReason
  | TreeReason
  | ModuleReason;
