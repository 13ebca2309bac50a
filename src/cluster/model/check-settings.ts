/** Checks the settings of an ensemble before they become a part of its record, wherever they come from. Pure. */
import { InvalidValueError, ZkdError } from '../../errors.js';
import { MIB } from '../../runtime/bytes.js';
import { formatBytes } from '../../runtime/text/quantities.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { ADMIN_ZOO_CFG } from './admin-server.js';
import { assertNoTlsSettings, findEntryProblem } from './custom-settings.js';
import type { Settings } from './settings.js';

/** Checks that the settings are safe to write, and consistent with each other. Throws `usage`. */
export function checkSettings(settings: Settings): void {
  checkEntries(settings);
  checkMemory(settings);
  checkFlagCombinations(settings);
  if (settings.secure) assertNoTlsSettings(settings.set, settings.javaOptions);
  checkAdminServer(settings);
  checkPortRange(settings);
}

function checkEntries({ set }: Settings): void {
  for (const [key, value] of Object.entries(set)) {
    const problem = findEntryProblem(key, value);
    if (problem !== undefined) throw new InvalidValueError('Setting', key, problem);
  }
}

export const minMemoryFor = (heapBytes: number): number => heapBytes + 64 * MIB;

function checkMemory({ memoryBytes, heapBytes }: Settings): void {
  const minBytes = minMemoryFor(heapBytes);
  if (memoryBytes === null || memoryBytes >= minBytes) return;
  throw new ZkdError(
    'usage',
    `Memory ${formatBytes(memoryBytes)} is too small for a heap of ${formatBytes(heapBytes)}: use at least ${formatBytes(minBytes)}`,
  );
}

function checkFlagCombinations(settings: Settings): void {
  const { network, subnet, swarm, ephemeral, alias, volume, spread, secure, tlsName } = settings;
  if (network !== null && subnet !== null)
    throw new ZkdError('usage', '--subnet cannot be used with --network: an existing network already has a subnet');
  if (swarm && ephemeral)
    throw new ZkdError(
      'usage',
      '--ephemeral cannot be used with --swarm: a swarm creates a new container on every start',
    );
  if (swarm && alias.length > 0)
    throw new ZkdError(
      'usage',
      '--alias cannot be used with --swarm: on a swarm, clients reach the members by their host names',
    );
  if (swarm && volume.length > 0)
    throw new ZkdError('usage', '--volume cannot be used with --swarm: the members run on different hosts', {
      suggestions: ['Put the files into /conf of your own image, and pass it to --image'],
    });
  if (!swarm && spread !== null) throw new ZkdError('usage', '--spread requires --swarm');
  if (!secure && tlsName.length > 0) throw new ZkdError('usage', '--tls-name requires --secure');
}

function checkAdminServer({ adminPort, secure, swarm, set }: Settings): void {
  if (adminPort === null) return;
  if (secure)
    throw new ZkdError('usage', '--admin-port cannot be used with --secure: the AdminServer requires no login', {
      suggestions: ['Run the same command with --admin-port none'],
    });
  if (swarm)
    throw new ZkdError(
      'usage',
      '--admin-port cannot be used with --swarm: a swarm would publish the AdminServer on all addresses of its hosts',
    );
  for (const [key, value] of Object.entries(ADMIN_ZOO_CFG)) {
    if ((set[key] ?? value) === value) continue;
    throw new ZkdError('usage', `Setting "${key}" cannot be used with --admin-port, which sets it to ${value}`, {
      suggestions: [advice`To remove it from an existing ensemble, pass ${cmd`--set ${key}=`}`],
    });
  }
}

function checkPortRange({ clientPort, swarm, size, observers }: Settings): void {
  // On a swarm, every member has its own host and uses the same port.
  if (clientPort === 'auto' || swarm) return;
  const lastPort = clientPort + size + observers - 1;
  if (lastPort > 65535)
    throw new ZkdError('usage', `Client port ${clientPort} is too high: members would need ports up to ${lastPort}`);
}
