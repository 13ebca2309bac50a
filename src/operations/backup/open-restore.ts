/** Keeps a restore from giving the data of protected servers to an ensemble that admits everyone. */
import {
  findSettingsOfVolumes,
  listEnsembleRequirements,
  meetsRequirement,
  type AccessRequirement,
  type Settings,
} from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { manualPage } from '../../runtime/manual.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { DataOrigin, OpenedData } from '../data/index.js';
import type { NamedRequest } from './restore-request.js';

/** Lists what the servers required of their clients, as far as a backup or the record of an ensemble shows it. */
export async function listRecordedRequirements(
  from: DataOrigin,
  { backup, ensemble }: OpenedData,
  engine: Engine,
): Promise<AccessRequirement[]> {
  if (backup?.external) return [...(backup.external.requirements ?? [])];
  const sources = ensemble ? [ensemble.settings] : await findSettingsOfVolumes(engine, listVolumeNames(from));
  return sources.flatMap(listEnsembleRequirements);
}

function listVolumeNames(from: DataOrigin): string[] {
  const locations = 'places' in from ? from.places.filter(({ kind }) => kind === 'volume') : [];
  return locations.map(({ name }) => name.replace(/:.*/s, ''));
}

/**
 * Returns the refusal of a restore into an ensemble that requires less than the source. Only the command line overrides
 * it, because `ZKD_SECURE` may be left over in the shell.
 */
export function findOpenRestoreError(
  { name, flags = [] }: NamedRequest,
  requirements: readonly AccessRequirement[],
  current: Settings | undefined,
  target: Settings,
): ZkdError | undefined {
  // An existing ensemble is converted in steps, and would serve the data to plain clients until the last one.
  const needsConversion = current?.secure === false;
  const atStart = needsConversion ? { ...target, secure: false } : target;
  const lost = requirements.filter((requirement) => !meetsRequirement(atStart, requirement));
  if (lost.length === 0 || flags.includes('--no-secure')) return undefined;
  const losesLogin = lost.some((requirement) => requirement !== 'tls');
  const subjects = [...(losesLogin ? ['a login'] : []), ...(lost.includes('tls') ? ['TLS'] : [])].join(' and ');
  const message = `The data comes from a ZooKeeper that was set up to require ${subjects}, but ensemble "${name}" would start without that`;
  return new ZkdError('refused', message, {
    suggestions: [
      needsConversion
        ? advice`To require TLS and a certificate from every client, first run: ${cmd`zkd cluster up ${name} --secure`}`
        : 'To require TLS and a certificate from every client, run the same command with --secure',
      ...(losesLogin ? [describeLoginSteps(lost)] : []),
      'To restore the data without this protection, run the same command with --no-secure',
    ],
    details: { cluster: name, override: '--no-secure' },
  });
}

function describeLoginSteps(lost: readonly AccessRequirement[]): string {
  const setting = lost.includes('login') ? ', including --set sessionRequireClientSASLAuth=true' : '';
  const section = `"Logins and TLS" in ${manualPage('backup.md')}`;
  return `To keep the logins, add their file and settings${setting}. See ${section}`;
}
