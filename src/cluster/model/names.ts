/** Defines the names and label keys of everything zkd creates on an engine. Pure. */
import { InvalidValueError } from '../../errors.js';
import { maskValue } from '../../runtime/text/encode-text.js';

/** Version of the label format. zkd must not change an ensemble with a version that it does not know. */
export const SCHEMA = '1';
/**
 * Version of an ensemble that was resized. An older zkd would derive other members from its size, so it must not touch
 * it.
 */
export const RESIZED_SCHEMA = '2';
/**
 * Version of a secure ensemble. An older zkd would take its members for silent ones, and replace them by plain ones.
 */
export const SECURE_SCHEMA = '4';
/** Version of an ensemble with an alias, secure or not. An older zkd would configure the wrong client ports. */
export const ALIAS_SCHEMA = '5';
/**
 * Version of a secure ensemble whose keys were rotated, or whose members may have users that their labels lack. An
 * older zkd would replace such keys by new ones, and report the removal of such a user without a restart.
 */
export const SECURE_V2_SCHEMA = '6';

export const LABEL = {
  schema: 'zkd.schema',
  /** The ensemble's name. */
  cluster: 'zkd.cluster',
  /** Random id created with the ensemble. It distinguishes two ensembles with the same name. */
  ensemble: 'zkd.ensemble',
  member: 'zkd.member',
  role: 'zkd.role',
  /** On a container that replaced one that was never started: the creation time of the first of them. */
  since: 'zkd.since',
  /** The settings of the whole ensemble as JSON, without secrets. */
  settings: 'zkd.settings',
  /** JSON: requested reference, used reference, and image id. */
  image: 'zkd.image',
  /** JSON: member id -> host port. */
  ports: 'zkd.ports',
  /** JSON: member id -> host; only on a Docker Swarm. */
  hosts: 'zkd.hosts',
  /** JSON: the members of an ensemble that was resized; absent for others, whose members follow from the settings. */
  members: 'zkd.members',
  /** JSON: how far a secure ensemble is converted. */
  tls: 'zkd.tls',
  /** JSON: the public certificates of its users. */
  users: 'zkd.users',
  /** Revision of the ensemble's settings; absent for revision 1, the settings at creation. */
  revision: 'zkd.revision',
  /** On volumes: which of a member's volumes it is. */
  volume: 'zkd.volume',
  /** On containers: the restore that gave them their data. On a volume: the restore that is under way. */
  restore: 'zkd.restore',
  /** JSON: the process of `cluster run -- COMMAND`, with which the ensemble is to end. */
  run: 'zkd.ends-with',
  /** JSON, on the side containers of a fault. */
  partition: 'zkd.cut',
} as const;

/** On containers that serve one backup or restore of an ensemble: its name. They may have a copy of its data. */
export const TEMPORARY_LABEL = 'zkd.backup-check';
/** On a volume that was removed just before a temporary container mounted it: the name of that container. */
export const RECREATED_LABEL = 'zkd.recreated-by';

export const DEFAULT_CLUSTER = 'zk';
const CLUSTER_NAME = /^[a-z0-9]([-a-z0-9]{0,30}[a-z0-9])?$/;

/** The rejected name may be meant as something else, such as an image. */
export class InvalidClusterNameError extends InvalidValueError {}

/** Returns the name if it is valid, and throws `usage` otherwise. Names are used as DNS labels. */
export function parseClusterName(input: string): string {
  if (!CLUSTER_NAME.test(input)) {
    const expected = '1-32 lower-case letters, digits and dashes, no dash at either end';
    throw new InvalidClusterNameError('Ensemble name', maskValue(input), `is not valid: use ${expected}`);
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
 * Temporary name of a container that replaces one that was never started. `suffix` keeps the names of several zkd
 * processes apart.
 */
export const replacementName = (container: string, suffix: string): string => `${container}-new-${suffix}`;
export const networkName = (cluster: string): string => `zkd-${cluster}`;

export const VOLUME_KINDS = ['conf', 'data', 'datalog'] as const;
export type VolumeKind = (typeof VOLUME_KINDS)[number];
export const volumeName = (cluster: string, id: number, kind: VolumeKind): string => `zkd-${cluster}-${id}-${kind}`;
const VOLUME_NAME = new RegExp(`^zkd-(.+)-(\\d+)-(${VOLUME_KINDS.join('|')})$`);

/** Tells which volume of which member of this ensemble has this name; undefined if none can have it. */
export function parseVolumeName(cluster: string, name: string): { id: number; kind: VolumeKind } | undefined {
  const [, owner, id, kind] = VOLUME_NAME.exec(name) ?? [];
  return owner === cluster ? { id: Number(id), kind: kind as VolumeKind } : undefined;
}
/**
 * Name of an empty volume whose labels store changed settings, because labels of existing volumes cannot be changed
 * (docs/adr/0013).
 */
export const settingsVolumeName = (cluster: string, revision: number): string => `zkd-${cluster}-settings-${revision}`;
/** Name of an empty volume that exists while the ensemble gets its data from a backup. */
export const restoreVolumeName = (cluster: string, restore: string): string => `zkd-${cluster}-restore-${restore}`;
/**
 * Temporary name of a container that replaces a running member's. It exists once per ensemble, so only one member can
 * be replaced at a time.
 */
export const rollContainerName = (cluster: string): string => `zkd-${cluster}-roll`;
/** Mount point of a member's volume, the same as in the official image. */
export const volumeTarget = (kind: VolumeKind): string => `/${kind}`;
export const MYID_FILE = '/data/myid';
/** Tells a server at its first start that having no data is right. The server removes it. */
export const INITIALIZE_FILE = '/datalog/initialize';
export const DATA_KINDS = ['data', 'datalog'] as const satisfies readonly VolumeKind[];
/** Name of a temporary container through which zkd reads or copies the files of members. */
export const filesContainerName = (cluster: string): string => `zkd-${cluster}-files`;
/** Name of a temporary container through which zkd reads the files of an image. */
export const imageReaderName = (cluster: string, imageId: string): string =>
  `zkd-${cluster}.image-${imageId.replaceAll(/^sha256:|\W/g, '').slice(0, 12)}`;
/** On a volume with the former files of a member: the name of its ensemble. */
export const OLD_FILES_LABEL = 'zkd.old-files';
/** The side container that cuts a member off. No ensemble has a dot in its name. */
export const partitionContainerName = (container: string): string => `${container}.cut`;
/** An empty volume that exists during a drill. Its label names the process. */
export const drillVolumeName = (cluster: string): string => `zkd-${cluster}.drill`;
export const DRILL_LABEL = 'zkd.drill';
