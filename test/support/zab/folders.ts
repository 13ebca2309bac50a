/** Presents the intact files of a server of the model in ZooKeeper's formats, as the doctor gets them. */
import { Readable } from 'node:stream';
import type { ServerFolders } from '../../../src/servers/access/index.js';
import { formatLog } from '../../../src/zookeeper/files/transaction-log.js';
import { snapshotOf, stepsOf } from '../data-files.js';
import type { Server } from './server.js';

const client = stepsOf(1n);
const STEPS = { none: client.open(), acl: client.readOnly('/app'), znodes: client.set('/app', '') };

export function foldersOf({ inventory, logs }: Server): ServerFolders {
  const files = new Map<string, Buffer>();
  for (const { name, lastChange, lastModification } of inventory.snapshots)
    files.set(name, snapshotOf('', { mzxid: lastChange, mtime: lastModification?.timeMs }));
  for (const [index, { name }] of inventory.logs.entries()) {
    const txns = logs[index]?.txns ?? [];
    files.set(name, formatLog(txns.map(({ zxid, timeMs, effect }) => ({ ...STEPS[effect], zxid, timeMs }))));
  }
  const sizes = new Map(Array.from(files, ([name, { length }]) => [name, length]));
  const read = (path: string) => Readable.from([files.get(path.replace('/zk/version-2/', ''))]);
  return {
    settings: new Map(),
    members: new Map(),
    dataFolders: ['/zk'],
    location: { folders: new Map([['/zk/version-2', sizes]]), read },
  };
}
