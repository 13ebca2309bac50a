/**
 * Plans setting changes of an existing ensemble: which ones are allowed, the resulting record, and the affected
 * members. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import { ZkdError } from '../../errors.js';
import type { ImageChoice } from '../../engine/images/index.js';
import { hasAlias } from '../model/alias.js';
import { findMemberDifferences, type SettingDifference } from '../model/differences.js';
import { findUnappliedFlags, ignoredByFirstRelease, isOfFirstRelease } from '../model/ignored-settings.js';
import { internalPortOf, membershipOf, type DesiredMember } from '../model/members.js';
import type { Security } from '../model/security.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { readRecord, shownSettings, type EnsembleRecord } from '../model/record.js';
import { checkSettings } from '../model/check-settings.js';
import { SETTINGS, settingsByChangePolicy, mergeSettings, type ExplicitSettings } from '../model/settings.js';
import { digestAlgorithm } from '../model/server-settings.js';
import { securityChanges, type SecurityPlan } from './plan-security.js';

/** Throws `refused` if one of the differences concerns a setting that is fixed at creation. */
export function refuseImmutableChanges(name: string, differences: readonly SettingDifference[]): void {
  const flags = settingsByChangePolicy('refuse').map((key) => SETTINGS[key].flag);
  const immutable = differences.filter(({ setting }) => flags.includes(setting));
  if (immutable.length === 0) return;
  const summary = immutable.map(({ setting, is, wanted }) => `${setting} is ${is}, not ${wanted}`).join('; ');
  throw new ZkdError(
    'refused',
    `Some settings of ensemble "${name}" cannot be changed after it has been created: ${summary}`,
    {
      suggestions: [
        `Run the same command without these settings: ${immutable.map(({ setting }) => setting).join(', ')}`,
      ],
      details: { cluster: name, differences: immutable },
    },
  );
}

/**
 * Returns a difference if the requested image has the same name as before, but is another image. That happens if its
 * tag was moved, or if the ensemble runs a fallback and the requested image can now be pulled. If the engine
 * has lost the image, and one member needs a new container, the other members follow it, so that all have one image.
 */
export function imageDifference(
  current: EnsembleRecord,
  explicitSettings: ExplicitSettings,
  image: ImageChoice,
  { members }: ObservedEnsemble,
): SettingDifference[] {
  const isSameName = explicitSettings.image === current.image.wanted || explicitSettings.image === current.image.used;
  const hasMembersWithoutImage = image.replacesDropped === current.image.id && members.size > 0;
  if (!(isSameName || hasMembersWithoutImage) || image.id === current.image.id || image.id === '') return [];
  const shortId = (id: string): string => id.replace('sha256:', '').slice(0, 12);
  return [
    {
      setting: SETTINGS.image.flag,
      is: `${current.image.used} (${shortId(current.image.id)})`,
      wanted: `${image.used} (${shortId(image.id)})`,
    },
  ];
}

/**
 * Returns the record after the change; without differences its settings and revision stay the same. Throws `usage` if
 * the settings contradict each other.
 */
export function changedRecord(
  current: EnsembleRecord,
  differences: readonly SettingDifference[],
  {
    explicitSettings,
    image,
    ports,
    security,
  }: Pick<EnsembleRecord, 'image' | 'ports'> & {
    readonly explicitSettings: ExplicitSettings;
    readonly security?: Security;
  },
): EnsembleRecord {
  if (differences.length === 0 && isDeepStrictEqual(security, current.security)) return { ...current, image };
  const settings = mergeSettings(current.settings, explicitSettings);
  checkSettings(settings);
  return { ...current, settings, image, ports, ...(security && { security }), revision: current.revision + 1 };
}

/** Returns warnings for a change that also affects clients, and not only the servers. */
export function describeSideEffects(current: EnsembleRecord, desired: EnsembleRecord): string[] {
  if (digestAlgorithm(current.settings.set) === digestAlgorithm(desired.settings.set)) return [];
  return [
    'The servers will hash passwords with a different algorithm, so existing "digest:USER:HASH" ACL entries will no longer match any password',
  ];
}

/** Describes how a member differs from the record, for example `heap 256m -> 512m`. Empty if it is up to date. */
export function describeMemberChanges(ownRecord: EnsembleRecord, desired: EnsembleRecord, id: number): string[] {
  if (ownRecord.revision === desired.revision) return [];
  const changes = findMemberDifferences(ownRecord, desired, id).map(
    ({ setting, is, wanted }) => `${setting} ${is} -> ${wanted}`,
  );
  return [...changes, ...securityChanges(ownRecord, desired)];
}

/** Returns whether a member's new settings need a change of the server list, which only a quorum can commit. */
export const changesServerList = (from: EnsembleRecord, to: EnsembleRecord, id: number): boolean =>
  hasAlias(from.settings) !== hasAlias(to.settings) || internalPortOf(from, id) !== internalPortOf(to, id);

/** A member whose container was created with other settings. */
export interface OutdatedMember {
  readonly member: DesiredMember;
  readonly changes: readonly string[];
  /**
   * Whether the shared server list has to change, too. That is the case if the member's port changes and the ensemble
   * has several members.
   */
  readonly isMoved: boolean;
  /** Whether the member keeps its container, because only its files have to change. */
  readonly keepsContainer?: boolean;
}

/**
 * Lists members whose containers do not match the record. Skips containers that were never started, because they are
 * recreated anyway.
 *
 * Containers from the first release of zkd ignore some settings. They are kept as long as all members have such
 * containers, so that merely updating zkd restarts nothing. They count as outdated once any member has a newer
 * container. Their `jute.maxbuffer` is smaller, so a single large znode would lock them out of the ensemble.
 */
export function outdatedMembers(
  record: EnsembleRecord,
  members: readonly DesiredMember[],
  observed: ObservedEnsemble,
  { isGrowing = false, tls }: { readonly isGrowing?: boolean; readonly tls?: SecurityPlan } = {},
): OutdatedMember[] {
  const isOld = ({ id }: { readonly id: number }): boolean => {
    const details = observed.members.get(id)?.details;
    return details !== undefined && details.state !== 'created' && isOfFirstRelease(details.env);
  };
  const isMixed = isGrowing || ![...members, ...membershipOf(record).joining].every(isOld);
  const ignoredSettings = isMixed ? ignoredByFirstRelease(shownSettings(record)) : [];
  const ignored = ignoredSettings.map((setting) => `${setting} takes effect`);
  return members.flatMap((member): OutdatedMember[] => {
    const existing = observed.members.get(member.id);
    if (!existing || existing.container.state === 'created') return [];
    const ownRecord = readRecord(existing.container.labels);
    const changes = [
      ...(ownRecord ? describeMemberChanges(ownRecord, record, member.id) : []),
      ...(isOld(member) ? ignored : []),
      ...findUnappliedFlags(existing.details).map((flag) => `${flag} takes effect`),
    ];
    const isMoved = members.length > 1 && (!ownRecord || changesServerList(ownRecord, record, member.id));
    const update = tls?.userUpdates?.get(member.id);
    const userChanges = update?.changes ?? [];
    const needsRestart = update !== undefined && update.reloadFrom === undefined;
    // An ephemeral member would lose its data with its container.
    if (changes.length > 0 || (needsRestart && !record.settings.ephemeral))
      return [{ member, changes: [...changes, ...userChanges], isMoved }];
    const reason = tls?.restarts.get(member.id);
    if (!reason && !needsRestart) return [];
    return [{ member, changes: [...(reason ? [reason] : []), ...userChanges], isMoved, keepsContainer: true }];
  });
}
