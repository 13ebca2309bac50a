/** Finds the data of an external server through a single shell, because each new shell costs a login. */
import { posix } from 'node:path';
import { ZkdError } from '../../errors.js';
import {
  openFilesThroughShell,
  readProcessFacts,
  Unavailable,
  withoutAccess,
  type ProcessFacts,
  type Scope,
  type ServerAccess,
} from '../../server-access/index.js';
import { VERSION_FOLDER } from '../../zookeeper/files/index.js';
import { sourceOf, type DataSource } from '../sources/data-source.js';

export interface ServerShell {
  readonly settings: ProcessFacts['settings'];
  /** Lists the snapshots and logs that exist now. */
  listFiles(): Promise<DataSource>;
}

export async function openServerShell(access: ServerAccess, scope: Scope): Promise<ServerShell> {
  const shell = requirePart(await access.openShell(scope));
  const shared: ServerAccess = {
    ...withoutAccess(new Unavailable('only its shell is open')),
    clientPort: access.clientPort,
    openShell: async () => shell,
  };
  const { settings, dataFolders } = requirePart(await readProcessFacts(shared));
  const roots = dataFolders.map((folder) => posix.join(folder, VERSION_FOLDER));
  const [data = '', datalog = data] = roots;
  return {
    settings,
    async listFiles() {
      const location = requirePart(await openFilesThroughShell(shared, roots, scope));
      return sourceOf({ data: { location, path: data }, datalog: { location, path: datalog } });
    },
  };
}

function requirePart<T>(part: T | Unavailable): T {
  if (!(part instanceof Unavailable)) return part;
  const { reason, fix, cause } = part;
  const code = cause instanceof ZkdError && cause.code === 'denied' ? 'denied' : 'failure';
  const suggestions = fix === undefined ? [] : [fix];
  throw new ZkdError(code, `zkd cannot read its files: ${reason}`, { cause, suggestions });
}
