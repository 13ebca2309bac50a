/**
 * Stores an ensemble's settings in labels. zkd sets the labels on every container and volume that it creates, and later
 * commands read the settings from there. There is no state file. Pure.
 */
import type { Labels } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { ImageChoice } from '../../engine/images/index.js';
import { newerFormatError, unknownLabels } from '../../runtime/stored-format.js';
import { isAdoptionMark } from './adoption.js';
import type { Hosts, Membership, Ports, DesiredMember } from './members.js';
import { EARLIER_SCHEMA, LABEL, PROJECT_SCHEMA, SCHEMA, type VolumeKind } from './names.js';
import { concealOldSecrets, concealReleasedSecrets, listReferences, type PrivateValues } from './private-values.js';
import { projectLabels, readProjectLabels, type EnsembleProject } from './project.js';
import type { Security } from './security.js';
import { DEFAULT_SETTINGS, type ExplicitSettings, type Settings } from './settings.js';
import { withoutInvalidEntries } from './stored-settings.js';

/** The description of an ensemble, as stored in labels. */
export interface EnsembleRecord {
  readonly cluster: string;
  readonly ensemble: string;
  /** The settings, in which each secret is replaced with a reference. */
  readonly settings: Settings;
  /**
   * The secrets that the members' files may not have yet, because they come from the user or from the labels of an
   * earlier release. They are never written into labels.
   */
  readonly privateValues?: PrivateValues;
  readonly ports: Ports;
  readonly image: ImageChoice;
  /** The revision of the settings, starting at 1. Of several records of one ensemble, the highest revision is valid. */
  readonly revision: number;
  /** The members' hosts. Set only on a swarm. */
  readonly hosts?: Hosts;
  /** The members. Set only after the ensemble has been resized. */
  readonly membership?: Membership;
  /** The TLS state and the users. Set only for a secure ensemble. */
  readonly security?: Security;
  /** The process of `cluster run` that owns the ensemble. See {@link LABEL.run}. */
  readonly owner?: string;
  /** The compose project whose file describes the ensemble. */
  readonly project?: EnsembleProject;
}

/** Returns the record with additional secrets that its members may not have yet. */
export function withPrivateValues(record: EnsembleRecord, values: PrivateValues | undefined): EnsembleRecord {
  if (!values?.size) return record;
  const known = new Map([...(record.privateValues ?? []), ...values]);
  const used = listReferences(record.settings).map(({ id }) => id);
  return { ...record, privateValues: new Map([...known].filter(([id]) => used.includes(id))) };
}

const isAtLeast = (labels: Labels, schema: string): boolean => Number(labels[LABEL.schema]) >= Number(schema);

const mayHaveHostFiles = (labels: Labels): boolean => isAtLeast(labels, EARLIER_SCHEMA.hostFiles);

const mayHaveAlias = (labels: Labels): boolean => isAtLeast(labels, EARLIER_SCHEMA.alias);

const hasSecurity = (labels: Labels): boolean =>
  labels[LABEL.schema] === EARLIER_SCHEMA.secure || (mayHaveAlias(labels) && LABEL.tls in labels);

function readSettings(labels: Labels): Settings {
  const settings = { ...DEFAULT_SETTINGS, ...(JSON.parse(labels[LABEL.settings] ?? '') as Settings) };
  // An older zkd copies the aliases and host paths of a backup into the settings, where they have no effect.
  return {
    ...withoutInvalidEntries(settings),
    ...(!mayHaveAlias(labels) && { alias: [] }),
    ...(!mayHaveHostFiles(labels) && { volume: [] }),
  };
}

const securityLabels = ({ users, ...tls }: Security): Labels => ({
  [LABEL.tls]: JSON.stringify(tls),
  [LABEL.users]: JSON.stringify(users),
});

const readSecurity = (labels: Labels): Security => ({
  ...(JSON.parse(labels[LABEL.tls] ?? '') as Security),
  users: JSON.parse(labels[LABEL.users] ?? '') as Security['users'],
});

function ensembleLabels(record: EnsembleRecord): Labels {
  return {
    ...networkLabels(record),
    [LABEL.settings]: JSON.stringify(record.settings),
    [LABEL.image]: JSON.stringify(record.image),
    [LABEL.ports]: JSON.stringify(record.ports),
    ...(record.hosts ? { [LABEL.hosts]: JSON.stringify(record.hosts) } : {}),
    ...(record.membership ? { [LABEL.members]: JSON.stringify(record.membership) } : {}),
    ...(record.security && securityLabels(record.security)),
    ...(record.revision > 1 ? { [LABEL.revision]: String(record.revision) } : {}),
  };
}

/** Returns the labels of the ensemble's own network. */
export function networkLabels(record: EnsembleRecord): Labels {
  return {
    [LABEL.schema]: SCHEMA,
    [LABEL.cluster]: record.cluster,
    [LABEL.ensemble]: record.ensemble,
    ...(record.owner && { [LABEL.run]: record.owner }),
    ...(record.project && projectLabels(record.project)),
  };
}

/** Returns the labels of a member's container. */
export function memberLabels(record: EnsembleRecord, member: DesiredMember): Labels {
  return { ...ensembleLabels(record), [LABEL.member]: String(member.id), [LABEL.role]: member.role };
}

/**
 * Returns the labels of a member's container that only a newer zkd knows. They are copied to the container that
 * replaces it.
 */
export const unknownMemberLabels = (labels: Labels): Labels => unknownLabels(labels, Object.values(LABEL));

/** Returns the labels of a member's volume. They contain the whole record, because volumes outlive containers. */
export function volumeLabels(record: EnsembleRecord, member: DesiredMember, kind: VolumeKind): Labels {
  return { ...memberLabels(record, member), [LABEL.volume]: kind };
}

/** Returns the labels of the empty volume that stores changed settings. */
export function settingsVolumeLabels(record: EnsembleRecord): Labels {
  return { ...ensembleLabels(record), [LABEL.volume]: SETTINGS_VOLUME };
}

/** The value of {@link LABEL.volume} on a volume that stores changed settings. */
export const SETTINGS_VOLUME = 'settings';

/** Returns the record with the highest revision among the labels of one ensemble; undefined if none is readable. */
export function latestRecord(labels: readonly Labels[]): EnsembleRecord | undefined {
  const records = labels.flatMap((labelSet) => readRecord(labelSet) ?? []);
  // Of two records with one revision, that of an earlier release may have the only copy of a secret.
  const countValues = ({ privateValues }: EnsembleRecord): number => privateValues?.size ?? 0;
  return records.toSorted((a, b) => b.revision - a.revision || countValues(b) - countValues(a))[0];
}

const KNOWN_SCHEMAS: readonly string[] = [...Object.values(EARLIER_SCHEMA), SCHEMA, PROJECT_SCHEMA];

/** Returns whether this version of zkd can read labels of this format version. */
export const isKnownSchema = (labels: Labels): boolean =>
  KNOWN_SCHEMAS.includes(labels[LABEL.schema] ?? '') || isRestoreMark(labels) || isAdoptionMark(labels);

/**
 * Throws `refused` for labels of another format version, because an older zkd must not change what a newer one created.
 */
export function checkSchema(labels: Labels): void {
  const schema = labels[LABEL.schema];
  if (isKnownSchema(labels)) return;
  const message = `Ensemble "${labels[LABEL.cluster]}" has Docker labels in format ${schema ?? 'unknown'}, which this version of zkd cannot read (its latest format is ${PROJECT_SCHEMA})`;
  const details = { schema: schema ?? null, known: PROJECT_SCHEMA };
  const newer = newerFormatError(`${message}. The ensemble`, { version: schema, known: PROJECT_SCHEMA }, details);
  throw (
    newer ??
    new ZkdError('refused', message, { suggestions: ['Use the version of zkd that created the ensemble'], details })
  );
}

/**
 * The marker of a restore that is in progress. No member may start until all members have their data, because the
 * members without data could elect a leader among themselves.
 */
export interface RestoreMark {
  /** A random id. The members' containers have it in {@link LABEL.restore}. */
  readonly id: string;
  /** The identity of the restored data, so that the same command can finish an interrupted restore. */
  readonly backup: string;
  /** An epoch that is higher than any the ensemble had before. */
  readonly epoch: number;
  /**
   * The backup of the data that the restore replaces. It is recorded here, because a command that resumes the restore
   * could not create that backup again.
   */
  readonly saved?: string | null;
  /** A backup of the data that is being restored. Set only if that data came from the ensemble itself. */
  readonly source?: string;
  /** The zxid or time at which the restored data ends. Transactions from this point on are not restored. */
  readonly before?: string;
  /** The identity of the restored state and of the requested settings. The files behind `backup` may have grown. */
  readonly outcome?: string;
  /** The arguments of `cluster restore` that repeat this restore, without secrets. */
  readonly args?: readonly string[];
  /** See `RestoreTarget.kept`. */
  readonly kept?: ExplicitSettings;
  /** Set while the old members still have their data, and their last writes may be missing from `saved`. */
  readonly stopped?: StoppedMembers;
}

/** The members that a restore stops for the final copy of their data. */
export interface StoppedMembers {
  readonly members: readonly number[];
  /** The members that are stopped last. */
  readonly quorum: readonly number[];
}

/**
 * The format version of a restore marker. Versions of zkd that do not know this format refuse to change the ensemble.
 */
const RESTORE_MARK_SCHEMA = '3';

export const restoreMarkLabels = (cluster: string, mark: RestoreMark): Labels => ({
  [LABEL.schema]: RESTORE_MARK_SCHEMA,
  [LABEL.cluster]: cluster,
  [LABEL.restore]: JSON.stringify(mark),
});

export const isRestoreMark = (labels: Labels): boolean =>
  labels[LABEL.schema] === RESTORE_MARK_SCHEMA && labels[LABEL.restore] !== undefined;

export const readRestoreMark = (labels: Labels): RestoreMark => JSON.parse(labels[LABEL.restore] ?? '') as RestoreMark;

/** Reads the record from labels; undefined if they contain no valid one. */
export function readRecord(labels: Labels): EnsembleRecord | undefined {
  try {
    const cluster = labels[LABEL.cluster];
    const ensemble = labels[LABEL.ensemble];
    if (cluster === undefined || ensemble === undefined) return undefined;
    const hosts = labels[LABEL.hosts];
    const membership = labels[LABEL.members];
    const owner = labels[LABEL.run];
    const project = readProjectLabels(labels);
    const { settings, privateValues } = concealReleasedSecrets(readSettings(labels), ensemble);
    return {
      cluster,
      ensemble,
      settings,
      ...(privateValues.size > 0 && { privateValues }),
      ports: JSON.parse(labels[LABEL.ports] ?? '') as Ports,
      image: JSON.parse(labels[LABEL.image] ?? '') as ImageChoice,
      revision: Number(labels[LABEL.revision] ?? '1'),
      ...(hosts === undefined ? {} : { hosts: JSON.parse(hosts) as Hosts }),
      ...(membership === undefined ? {} : { membership: JSON.parse(membership) as Membership }),
      ...(hasSecurity(labels) && { security: readSecurity(labels) }),
      ...(owner && { owner }),
      ...(project && { project }),
    };
  } catch {
    return undefined;
  }
}

/**
 * Returns the ports that the members' containers have now. They differ from the ports in the record until a change of
 * ports has reached every member.
 */
export function portsInUse({ ports }: EnsembleRecord, containers: Iterable<{ readonly labels: Labels }>): Ports {
  const containerPorts = Array.from(containers, ({ labels }): Ports => {
    const id = Number(labels[LABEL.member]);
    const port = readRecord(labels)?.ports[id];
    return port === undefined || ports[id] === undefined ? {} : { [id]: port };
  });
  return Object.assign({}, ports, ...containerPorts) as Ports;
}

/** Returns the settings for output, in which the secrets that the record has as text are references too. */
export const shownSettings = ({ settings, ensemble }: EnsembleRecord): Settings =>
  concealOldSecrets(settings, ensemble).settings;
