/** Defines the names and label keys of everything zkd creates on an engine. Pure. */
import { InvalidValueError } from '../../errors.js';
import { maskValue } from '../../runtime/text/encode-text.js';

/**
 * The version of the label format, which zkd writes for an ordinary ensemble. From this version on, settings may refer
 * to private values. zkd must not change an ensemble with a version that it does not know.
 */
export const SCHEMA = '8';
/** The version for the ensemble of a compose project, whose labels an older zkd would not pass on. */
export const PROJECT_SCHEMA = '9';

/** The versions that earlier releases have written, each named after what it has added. */
export const EARLIER_SCHEMA = {
  first: '1',
  resized: '2',
  secure: '4',
  alias: '5',
  /** Rotated keys, and users that members trust although they are not in their labels. */
  rotatedKeys: '6',
  hostFiles: '7',
} as const;

export const LABEL = {
  schema: 'zkd.schema',
  /** The ensemble's name. */
  cluster: 'zkd.cluster',
  /** A random id that distinguishes two ensembles with the same name. */
  ensemble: 'zkd.ensemble',
  member: 'zkd.member',
  role: 'zkd.role',
  /**
   * Set on a container that replaced one or more containers that were never started. The value is the creation time of
   * the first of those.
   */
  since: 'zkd.since',
  /** The settings of the whole ensemble as JSON, without secrets. */
  settings: 'zkd.settings',
  /** The requested image reference, the reference in use and the image id, as JSON. */
  image: 'zkd.image',
  /** The host ports by member id, as JSON. */
  ports: 'zkd.ports',
  /** The hosts by member id, as JSON. Set only on a swarm. */
  hosts: 'zkd.hosts',
  /** The members of a resized ensemble, as JSON. Without this label, the members follow from the settings. */
  members: 'zkd.members',
  /** The state of the conversion to TLS, as JSON. */
  tls: 'zkd.tls',
  /** The public certificates of the users, as JSON. */
  users: 'zkd.users',
  /** The revision of the ensemble's settings. It is absent for revision 1, the settings at creation. */
  revision: 'zkd.revision',
  /** On a container that a change of settings has created: the previous values, as JSON and without secrets. */
  undo: 'zkd.undo',
  /** On volumes: which of a member's volumes it is. */
  volume: 'zkd.volume',
  /** On a container, the restore that provided its data. On a volume, the restore that is in progress. */
  restore: 'zkd.restore',
  /** The process of `cluster run -- COMMAND`, as JSON. The ensemble is removed when that process exits. */
  run: 'zkd.ends-with',
  /** The name of the compose project whose file describes the ensemble. */
  project: 'zkd.project',
  /** The folder that this project had when the ensemble was created. */
  projectFolder: 'zkd.project-folder',
  /** The network fault that a sidecar container maintains, as JSON. */
  partition: 'zkd.cut',
} as const;

/**
 * The label of temporary containers, such as those of a backup or a restore. These containers may hold data. The
 * label's value is the ensemble's name.
 */
export const TEMPORARY_LABEL = 'zkd.backup-check';
/** The zkd process that uses a temporary container, as JSON. */
export const OWNER_LABEL = 'zkd.used-by';
/**
 * The label of a volume that was removed just before a temporary container mounted it, so that the engine created it
 * again. The label's value is the name of that container.
 */
export const RECREATED_LABEL = 'zkd.recreated-by';

export const DEFAULT_CLUSTER = 'zk';
const CLUSTER_NAME = /^[a-z0-9]([-a-z0-9]{0,30}[a-z0-9])?$/;

export const isClusterName = (text: string): boolean => CLUSTER_NAME.test(text);

/** An invalid ensemble name. Callers can check whether the user meant something else, such as an image. */
export class InvalidClusterNameError extends InvalidValueError {}

/** Returns the name if it is valid, and throws `usage` otherwise. Names are used as DNS labels. */
export function parseClusterName(input: string, subject = 'Ensemble name'): string {
  if (!CLUSTER_NAME.test(input)) {
    const expected = '1-32 lower-case letters, digits and dashes, no dash at either end';
    throw new InvalidClusterNameError(subject, maskValue(input), `is not valid: use ${expected}`);
  }
  return input;
}

export const containerName = (cluster: string, id: number): string => `zkd-${cluster}-${id}`;

export interface NamedMember {
  readonly cluster: string;
  readonly id: number;
}

/** Returns the member whose container would have this name, or undefined if no member can have it. */
export function parseContainerName(name: string): NamedMember | undefined {
  const [, cluster = '', id] = /^zkd-(.+)-([1-9]\d*)$/.exec(name) ?? [];
  return CLUSTER_NAME.test(cluster) ? { cluster, id: Number(id) } : undefined;
}

/**
 * Returns the temporary name of a container that replaces one that was never started. `suffix` keeps the names of
 * concurrent zkd processes apart.
 */
export const replacementName = (container: string, suffix: string): string => `${container}-new-${suffix}`;
export const networkName = (cluster: string): string => `zkd-${cluster}`;

export const VOLUME_KINDS = ['conf', 'data', 'datalog'] as const;
export type VolumeKind = (typeof VOLUME_KINDS)[number];
export const volumeName = (cluster: string, id: number, kind: VolumeKind): string => `zkd-${cluster}-${id}-${kind}`;
const VOLUME_NAME = new RegExp(`^zkd-(.+)-(\\d+)-(${VOLUME_KINDS.join('|')})$`);

/** Returns the name of the ensemble whose member would have this volume, or undefined if no member can have it. */
export function clusterOfVolume(name: string): string | undefined {
  const [, cluster = ''] = VOLUME_NAME.exec(name) ?? [];
  return CLUSTER_NAME.test(cluster) ? cluster : undefined;
}

/** Returns the member and the kind of the volume with this name, or undefined if this ensemble cannot have it. */
export function parseVolumeName(cluster: string, name: string): { id: number; kind: VolumeKind } | undefined {
  const [, owner, id, kind] = VOLUME_NAME.exec(name) ?? [];
  return owner === cluster ? { id: Number(id), kind: kind as VolumeKind } : undefined;
}
/**
 * Returns the name of the empty volume whose labels store changed settings. The labels of existing volumes cannot be
 * changed (ADR 13).
 */
export const settingsVolumeName = (cluster: string, revision: number): string => `zkd-${cluster}-settings-${revision}`;
/** Returns the name of the empty volume that exists while the ensemble is being restored from a backup. */
export const restoreVolumeName = (cluster: string, restore: string): string => `zkd-${cluster}-restore-${restore}`;
/**
 * Returns the temporary name of a container that replaces the container of a running member. There is one such name for
 * each ensemble, so only one member can be replaced at a time.
 */
export const rollContainerName = (cluster: string): string => `zkd-${cluster}-roll`;
/** Returns the mount point of a member's volume, which is the same as in the official image. */
export const volumeTarget = (kind: VolumeKind): string => `/${kind}`;
export const TLS_FILE = {
  keys: '/conf/zkd-keys',
  /**
   * The file with the new keys during a rotation. It is written before the ensemble's record changes, and is needed
   * until the file `keys` contains the new keys.
   */
  nextKeys: '/conf/zkd-next-keys',
  member: '/conf/member.pem',
  ca: '/conf/ca.pem',
  users: '/conf/users.pem',
  zkCli: '/conf/zkcli.cfg',
} as const;
export const MYID_FILE = '/data/myid';
export const PROGRESS_FILE = '/conf/zkd-progress';
/** The marker file that allows a server to start without data for the first time. The server removes it. */
export const INITIALIZE_FILE = '/datalog/initialize';
/** The files for `--log-level`. On a swarm, a file's name becomes part of a config's name of at most 64 characters. */
export const LOGBACK_FILE = '/conf/zkd-log.xml';
export const LOG4J_FILE = '/conf/zkd-log4j.cfg';
export const DATA_KINDS = ['data', 'datalog'] as const satisfies readonly VolumeKind[];
/**
 * Returns the name of the temporary container through which zkd changes or copies the files of members. There is one
 * such name for each ensemble, so it serves as a lock.
 */
export const filesContainerName = (cluster: string): string => `zkd-${cluster}-files`;
/**
 * The label of a volume that keeps the files that a member had before it was rebuilt. The label's value is the
 * ensemble's name.
 */
export const OLD_FILES_LABEL = 'zkd.old-files';
/** Returns the name of the sidecar that partitions a member. The dot prevents a collision with any ensemble's names. */
export const partitionContainerName = (container: string): string => `${container}.cut`;
export const LOCK_KINDS = ['drill', 'recovery'] as const;
export type LockKind = (typeof LOCK_KINDS)[number];
/** Returns the name of the empty volume that exists during a drill or a recovery. Its label identifies the process. */
export const lockVolumeName = (cluster: string, kind: LockKind): string => `zkd-${cluster}.${kind}`;
export const lockLabel = (kind: LockKind): string => `zkd.${kind}`;

export const SNAPSHOT_FOLDER = '/data/version-2';
export const LOG_FOLDER = '/datalog/version-2';

/** Whether zkd has created the network with these labels. */
export const isEnsembleNetwork = (labels: Readonly<Record<string, string>>): boolean => LABEL.ensemble in labels;

/** Returns the ensemble of which a container with these labels is a member. */
export const memberClusterOf = (labels: Readonly<Record<string, string>>): string | undefined =>
  LABEL.member in labels ? labels[LABEL.cluster] : undefined;
