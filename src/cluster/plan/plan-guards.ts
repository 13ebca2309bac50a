/**
 * Checks that reject a plan. Each throws before any change, and names the flag that overrides it, if there is one.
 * Pure.
 */
import { ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { changesServerList, type OutdatedMember } from './change.js';
import type { ClusterHealth } from './plan-roll.js';
import { suggestAdoption } from '../model/adoption.js';
import { hasAlias } from '../model/alias.js';
import type { DesiredMember } from '../model/members.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { networkName, VOLUME_KINDS, volumeName } from '../model/names.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { EnsembleRecord } from '../model/record.js';
import { suggestRestoreAgain } from '../model/restore-command.js';
import { pluralize } from '../../runtime/text/plural.js';

/** Creates the error for `run` if the ensemble already exists. `run` always creates a new ensemble. */
export function ensembleExistsError(name: string, observed: ObservedEnsemble): ZkdError {
  const state = observed.members.size > 0 ? 'already exists' : 'already exists: its data volumes were kept';
  return new ZkdError('conflict', `Ensemble "${name}" ${state}`, {
    suggestions: [cmd`zkd cluster up ${name}`, cmd`zkd cluster down ${name} --volumes`],
    details: { cluster: name },
  });
}

/** Rejects any start of members while a restore is unfinished, because they may not have the restored data yet. */
export function refuseUnfinishedRestore({ name, restore }: ObservedEnsemble): void {
  if (!restore || restore.isFilled) return;
  const retry = advice`To finish the restore, run it again: ${suggestRestoreAgain(name, restore)}`;
  const removeInstead = advice`To remove the ensemble and all its data instead: ${cmd`zkd cluster down ${name} --volumes`}`;
  const state = restore.stopped
    ? 'its members still have the old data, whose last writes have not been backed up yet'
    : 'not all members have the restored data yet';
  throw new ZkdError('refused', `Ensemble "${name}" is being restored from a backup, and ${state}`, {
    suggestions: restore.stopped ? [retry] : [retry, removeInstead],
    details: { cluster: name, reason: 'unfinished-restore' },
  });
}

/**
 * Rejects a change of ports while members are down. Ports are part of the members' shared configuration: only a quorum
 * can change them, and every member has to take part.
 */
export function refusePortChange(
  name: string,
  record: EnsembleRecord,
  members: readonly DesiredMember[],
  observed: ObservedEnsemble,
): void {
  const before = observed.record;
  if (!before || members.length === 1 || !members.some(({ id }) => changesServerList(before, record, id))) return;
  const down = members.filter(({ id }) => observed.members.get(id)?.container.state !== 'running').map(({ id }) => id);
  if (down.length === 0) return;
  const change = hasAlias(record.settings)
    ? `Ensemble "${name}" can get its first alias`
    : `The ports of ensemble "${name}" can be changed`;
  throw new ZkdError(
    'refused',
    `${change} only while all its members are running, but ${formatMemberIds(down)} ${pluralize(down.length, 'is', 'are')} not`,
    {
      suggestions: [cmd`zkd cluster up ${name}`, cmd`zkd cluster status ${name}`],
      details: { cluster: name, notRunning: down },
    },
  );
}

/**
 * Rejects replacements that lose data. The data of an ephemeral ensemble is removed with its containers, so a voting
 * member may be replaced only if it is healthy and others hold the same data.
 */
export function refuseEphemeralLoss(
  name: string,
  members: readonly DesiredMember[],
  outdated: readonly OutdatedMember[],
  { healthy }: ClusterHealth,
): void {
  const voters = members.filter(({ role }) => role === 'participant');
  const lost = outdated.filter(
    ({ member }) => member.role === 'participant' && (voters.length === 1 || !healthy.has(member.id)),
  );
  if (lost.length === 0) return;
  const ids = lost.map(({ member }) => member.id);
  throw new ZkdError(
    'refused',
    `Ensemble "${name}" keeps its data in its containers (--ephemeral), so replacing ${formatMemberIds(ids)} would lose data`,
    {
      suggestions: [cmd`zkd cluster start ${name}`, cmd`zkd cluster up ${name} --accept-data-loss`],
      details: { cluster: name, members: ids, override: '--accept-data-loss' },
    },
  );
}

/** Rejects the plan if a volume or network name is taken by something else, or the network to join does not exist. */
export function refuseConflicts(
  name: string,
  { settings }: EnsembleRecord,
  members: readonly DesiredMember[],
  observed: ObservedEnsemble,
): void {
  const volumeNames = settings.ephemeral
    ? []
    : members.flatMap(({ id }) => VOLUME_KINDS.map((kind) => volumeName(name, id, kind)));
  const taken = volumeNames.filter((volume) => observed.conflicts.volumes.includes(volume));
  if (taken.length > 0) {
    throw new ZkdError('conflict', `Volume "${taken[0]}" exists and does not belong to ensemble "${name}"`, {
      suggestions: [
        ...(observed.hasUnlabelledVolumes ? [suggestAdoption(name)] : []),
        cmd`docker volume inspect ${taken}`,
        'Run the same command with a different ensemble name',
      ],
      details: { volumes: taken },
    });
  }
  if (settings.network === null && observed.conflicts.networks.length > 0) {
    throw new ZkdError('conflict', `Network "${networkName(name)}" exists and does not belong to ensemble "${name}"`, {
      suggestions: [
        cmd`docker network inspect ${networkName(name)}`,
        advice`Run the same command with ${cmd`--network ${networkName(name)}`}`,
      ],
      details: { networks: observed.conflicts.networks },
    });
  }
  if (settings.network !== null && observed.externalNetwork === undefined) {
    throw new ZkdError('not-found', `Network "${settings.network}" does not exist`, {
      suggestions: [cmd`docker network create ${settings.network}`],
    });
  }
}
