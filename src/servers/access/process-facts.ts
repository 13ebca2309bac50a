/** Reads the settings, disks and sockets of a server through its shell, whether or not it is running. */
import { posix } from 'node:path';
import { KIB } from '../../runtime/bytes.js';
import { explainMissingFolders, runNextToServer } from './find-server.js';
import READ_FACTS_SCRIPT from './read-inside.sh';
import { withScriptShell } from './run-script.js';
import type { ServerAccess } from './server-access.js';
import { Unavailable } from './unavailable.js';

export interface ProcessFacts {
  /** The settings from zoo.cfg and Java's options that `read-inside.sh` selects. */
  readonly settings: ReadonlyMap<string, string>;
  /** The absolute paths of `dataDir`, and of `dataLogDir` if that is another folder. */
  readonly dataFolders: readonly string[];
  /** The disks of the data folders, or undefined unless `df` has reported each of them. */
  readonly disks: readonly Disk[] | undefined;
  /** The ports that listen on the loopback address. */
  readonly loopbackPorts: readonly number[];
  /** The IP address of each connection to the client port, or undefined if that port is unknown. */
  readonly clientHosts: readonly string[] | undefined;
}

export interface Disk {
  readonly folder: string;
  readonly device: string;
  readonly mountPoint: string;
  readonly usedBytes: number;
  readonly freeBytes: number;
}

export async function readProcessFacts(server: ServerAccess): Promise<ProcessFacts | Unavailable> {
  const pairs = await withScriptShell(server, (shell) => runNextToServer(shell, server, READ_FACTS_SCRIPT));
  if (pairs instanceof Unavailable) return pairs;
  if (!pairs.has('dataDir')) return explainMissingFolders(pairs, server);
  const disks = selectPairs(pairs, 'disk ').map(([folder, line]) => parseDisk(folder, line));
  const hasAllDisks = disks.length > 0 && disks.every(({ freeBytes }) => freeBytes >= 0);
  return {
    settings: pairs,
    dataFolders: findDataFolders(pairs),
    disks: hasAllDisks ? disks : undefined,
    loopbackPorts: selectPairs(pairs, 'loopback ').map(([port]) => Number(port)),
    clientHosts: pairs.get('client addresses')?.split(' ').filter(Boolean).map(parseKernelAddress),
  };
}

function findDataFolders(pairs: ReadonlyMap<string, string>): string[] {
  const folders = ['dataDir', 'dataLogDir'].flatMap((key) => pairs.get(key) ?? []);
  return [...new Set(folders.map((folder) => posix.resolve('/', folder)))];
}

/** Returns the pairs whose key starts with `prefix`, without that prefix. */
function selectPairs(pairs: ReadonlyMap<string, string>, prefix: string): [string, string][] {
  return [...pairs].filter(([key]) => key.startsWith(prefix)).map(([key, value]) => [key.slice(prefix.length), value]);
}

/** Parses a line of `df -Pk`. */
export function parseDisk(folder: string, line: string): Disk {
  const [device = '', , used, free, , mountPoint = ''] = line.split(/\s+/);
  return { folder, device, mountPoint, usedBytes: KIB * Number(used), freeBytes: KIB * Number(free) };
}

/** Parses an address of /proc/net/tcp or tcp6, which consists of hexadecimal little-endian words. */
function parseKernelAddress(hex: string): string {
  const bytes = Buffer.from(hex.replace(/^0{16}FFFF0000/, ''), 'hex').swap32();
  if (bytes.length === 4) return bytes.join('.');
  const groups = bytes.toString('hex').match(/.{4}/g) ?? [];
  return new URL(`http://[${groups.join(':')}]`).hostname;
}
