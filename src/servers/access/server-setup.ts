/** What a server's configuration files and its process show, parsed once for all readers. Pure. */
import { posix } from 'node:path';
import { parseServerList, type ServerList } from '../../zookeeper/index.js';

export interface ServerSetup {
  /** The settings from zoo.cfg and Java's options, without the members. They may have passwords. */
  readonly settings: ReadonlyMap<string, string>;
  /** The absolute paths of `dataDir`, and of `dataLogDir` if that is another folder. */
  readonly dataFolders: readonly string[];
  /** The server.N lines of zoo.cfg or of the dynamic configuration. */
  readonly members: ServerList;
  /** The content of the file `myid`, if that is a number. */
  readonly myId?: number;
  readonly configFile?: string;
  /** It is undefined if the server is not running, or its process is not visible. */
  readonly process?: ServerProcess;
  /** The disks of the data folders, as far as `df` has reported them. */
  readonly disks?: readonly Disk[];
}

export interface ServerProcess {
  readonly pid: string;
  readonly ageMs: number | undefined;
}

export interface Disk {
  readonly folder: string;
  readonly device: string;
  readonly mountPoint: string;
  readonly usedBytes: number;
  readonly freeBytes: number;
}

/** A real configuration has a few kilobytes. `find-server.sh` has the same limit. */
export const MAX_CONFIG_KILOBYTES = 1024;

const MEMBER_KEY = /^(?:server|group|weight)\.\d+$/;

/** Separates the members from the other settings. */
export function parseSetup(pairs: Iterable<readonly [string, string]>, myId = ''): ServerSetup {
  const all = [...pairs];
  const memberLines = all.filter(([key]) => MEMBER_KEY.test(key)).map(([key, value]) => `${key}=${value}`);
  const settings = new Map(all.filter(([key]) => !MEMBER_KEY.test(key)));
  const folders = ['dataDir', 'dataLogDir'].flatMap((key) => settings.get(key) ?? []);
  return {
    settings,
    dataFolders: [...new Set(folders.map((folder) => posix.resolve('/', folder)))],
    members: parseServerList(memberLines.join('\n')),
    myId: /^\d+$/.test(myId) ? Number(myId) : undefined,
  };
}
