/**
 * Keeps the client addresses in the server list of ZooKeeper 3.10 and later. Those releases close a client port as soon
 * as its address leaves the list (ZOOKEEPER-4276), so all members would stop serving at once. Pure.
 */
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { hasAlias, omitsClientParts } from '../model/alias.js';
import { closesUnlistedPort, hasClientAddresses } from '../model/client-addresses.js';
import type { EnsembleRecord } from '../model/record.js';

/**
 * When a change removes the client addresses: before it replaces the first member, in a later step of the conversion to
 * TLS that it starts or continues, or only if the user finishes a conversion that stays at `--allow-plain`.
 */
export type Removal = 'first' | 'later' | 'on-request';

/** Returns when the change removes the client addresses, or undefined if it does not. */
export function findRemoval(before: EnsembleRecord, after: EnsembleRecord): Removal | undefined {
  if (!hasClientAddresses(before)) return undefined;
  if (omitsClientParts(after)) return 'first';
  if (!after.security) return undefined;
  return before.security && after.security.goal !== 'only' ? 'on-request' : 'later';
}

/** Throws `refused` if members with these versions would lose their client addresses on the way to `record`. */
export function refuseClosedPorts(record: EnsembleRecord, versions: readonly (string | null | undefined)[]): void {
  const version = versions.find(closesUnlistedPort);
  if (version === undefined) return;
  throw closedPortsError(record, version, suggestNewEnsemble(record));
}

/** Creates the error for an upgrade to this version that would come before the last step of the conversion to TLS. */
export function earlyUpgradeError(record: EnsembleRecord, version: string): ZkdError {
  const { cluster, image } = record;
  const flags = securityFlags(record);
  const upgradeFlags = record.security?.goal === 'only' ? [] : flags;
  return closedPortsError(record, version, [
    advice`First convert it with the current image: ${cmd`zkd cluster up ${cluster} ${flags}`}`,
    advice`Then upgrade: ${cmd`zkd cluster up ${cluster} ${upgradeFlags} --image ${image.wanted}`}`,
  ]);
}

/** Creates the error for an upgrade after which the plain ports could never close. */
export function lastingPlainPortsError({ cluster, image }: EnsembleRecord, version: string): ZkdError {
  return new ZkdError(
    'refused',
    `Ensemble "${cluster}" still accepts plain clients, and could never close its plain ports on ZooKeeper ${version}`,
    {
      suggestions: [
        advice`To reject plain clients and upgrade: ${cmd`zkd cluster up ${cluster} --secure --image ${image.wanted}`}`,
        advice`To keep the plain ports for good: ${cmd`zkd cluster up ${cluster} --secure --allow-plain --image ${image.wanted}`}`,
      ],
      details: { cluster, override: '--allow-plain' },
    },
  );
}

/** Creates the error for a saved conversion that has reached this version, because its image did not tell it. */
export function stuckConversionError(record: EnsembleRecord, version: string): ZkdError {
  const { cluster } = record;
  return new ZkdError(
    'refused',
    `The conversion of ensemble "${cluster}" to TLS has started, but the ensemble now runs ZooKeeper ${version}, which cannot close the plain ports`,
    {
      suggestions: [
        advice`Settle for both TLS and plain clients: ${cmd`zkd cluster up ${cluster} --secure --allow-plain`}`,
        'To reject plain clients, continue with the following steps',
        ...suggestNewEnsemble(record),
      ],
      details: { cluster },
    },
  );
}

export const describeLastChance = ({ cluster }: EnsembleRecord, version: string): Suggestion =>
  advice`ZooKeeper ${version} cannot finish the conversion to TLS. To reject plain clients, run this before the upgrade: ${cmd`zkd cluster up ${cluster} --secure`}`;

export const describeLastingPlainPorts = (version: string): Suggestion =>
  `ZooKeeper ${version} cannot finish the conversion to TLS, so the plain ports stay open for good. To be able to close them later, create the ensemble with --alias`;

function securityFlags({ security }: EnsembleRecord): string[] {
  if (!security) return [];
  return security.goal === 'only' ? ['--secure'] : ['--secure', '--allow-plain'];
}

function closedPortsError({ cluster, settings }: EnsembleRecord, version: string, suggestions: Suggestion[]): ZkdError {
  const change = hasAlias(settings) ? 'get its first alias' : 'be converted to TLS';
  return new ZkdError(
    'refused',
    `Ensemble "${cluster}" cannot ${change} on ZooKeeper ${version}, because all members would close their client ports at once`,
    { suggestions, details: { cluster } },
  );
}

function suggestNewEnsemble(record: EnsembleRecord): Suggestion[] {
  const { cluster, settings, security } = record;
  const file = `${cluster}.tar.gz`;
  // A restore cannot allow plain clients next to TLS. With an alias, the copy can be converted afterwards.
  const allowsPlain = security?.goal === 'both';
  const aliases = allowsPlain && !hasAlias(settings) ? ['zookeeper'] : settings.alias;
  const flags = [
    ...aliases.flatMap((alias) => ['--alias', alias]),
    ...(settings.network === null ? [] : ['--network', settings.network]),
    ...(allowsPlain ? [] : securityFlags(record)),
  ];
  const copy = `${cluster}-new`;
  const lastStep = security
    ? advice`Add a user for each application, and start it with the user's files: ${cmd`zkd cluster user add USER --out users --cluster ${copy}`}`
    : advice`Start your applications with the addresses of the new ensemble: ${cmd`zkd cluster env ${copy}`}`;
  return [
    advice`Stop your applications, and back up the data: ${cmd`zkd cluster backup ${cluster} ${file}`}`,
    advice`Restore it into a new ensemble: ${cmd`zkd cluster restore ${file} ${copy} ${flags}`}`,
    ...(allowsPlain ? [advice`Convert it: ${cmd`zkd cluster up ${copy} ${securityFlags(record)}`}`] : []),
    lastStep,
  ];
}
