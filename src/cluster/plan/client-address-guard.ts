/**
 * Keeps the client addresses in the server list of ZooKeeper 3.10 and later. Those releases close a client port as soon
 * as its address leaves the list (ZOOKEEPER-4276), so all members would stop serving at once. Pure.
 */
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { compareVersions } from '../../runtime/text/versions.js';
import { hasAlias, omitsClientParts } from '../model/alias.js';
import { isStandalone } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';

/** Returns the first of the versions that closes its client port. Unknown versions are ignored. */
export const findClosingVersion = (versions: readonly (string | null | undefined)[]): string | undefined =>
  versions.filter((version) => typeof version === 'string').find((version) => compareVersions(version, '3.10') >= 0);

/**
 * When a change removes the client addresses: before it replaces the first member, in a later step of the conversion to
 * TLS that it starts or continues, or only if the user finishes a conversion that stays at `--allow-plain`.
 */
export type Removal = 'first' | 'later' | 'on-request';

/** Returns when the change removes the client addresses, or undefined if it does not. */
export function findRemoval(before: EnsembleRecord, after: EnsembleRecord): Removal | undefined {
  if (isStandalone(before) || omitsClientParts(before)) return undefined;
  if (omitsClientParts(after)) return 'first';
  if (!after.security) return undefined;
  return before.security && after.security.goal !== 'only' ? 'on-request' : 'later';
}

/** Throws `refused` if members with these versions would lose their client addresses on the way to `record`. */
export function refuseClosedPorts(record: EnsembleRecord, versions: readonly (string | null | undefined)[]): void {
  const version = findClosingVersion(versions);
  if (version === undefined) return;
  throw closedPortsError(record, version, suggestNewEnsemble(record));
}

/** Throws `refused` if an upgrade to this version would come before the last step of the conversion to TLS. */
export function refuseEarlyUpgrade(record: EnsembleRecord, version: string | null): void {
  const closing = findClosingVersion([version]);
  if (closing === undefined) return;
  throw closedPortsError(record, closing, [
    advice`First finish the conversion with the current image: ${cmd`zkd cluster up ${record.cluster} --secure`}`,
    advice`Then upgrade: ${cmd`zkd cluster up ${record.cluster} --image ${record.image.wanted}`}`,
  ]);
}

export const describeLastChance = ({ cluster }: EnsembleRecord, version: string): Suggestion =>
  advice`ZooKeeper ${version} cannot finish the conversion to TLS. To reject plain clients, run this before the upgrade: ${cmd`zkd cluster up ${cluster} --secure`}`;

function closedPortsError({ cluster, settings }: EnsembleRecord, version: string, suggestions: Suggestion[]): ZkdError {
  const change = hasAlias(settings) ? 'get its first alias' : 'be converted to TLS';
  return new ZkdError(
    'refused',
    `Ensemble "${cluster}" cannot ${change} on ZooKeeper ${version}, because all members would close their client ports at once`,
    { suggestions, details: { cluster } },
  );
}

function suggestNewEnsemble({ cluster, settings, security }: EnsembleRecord): Suggestion[] {
  const file = `${cluster}.tar.gz`;
  const flags = [
    ...settings.alias.flatMap((alias) => ['--alias', alias]),
    ...(settings.network === null ? [] : ['--network', settings.network]),
    ...(security ? ['--secure'] : []),
  ];
  const copy = `${cluster}-new`;
  const lastStep = security
    ? advice`Add a user for each application, and start it with the user's files: ${cmd`zkd cluster user add USER --out users --cluster ${copy}`}`
    : advice`Start your applications with the addresses of the new ensemble: ${cmd`zkd cluster env ${copy}`}`;
  return [
    advice`Stop your applications, and back up the data: ${cmd`zkd cluster backup ${cluster} ${file}`}`,
    advice`Restore it into a new ensemble: ${cmd`zkd cluster restore ${file} ${copy} ${flags}`}`,
    lastStep,
  ];
}
