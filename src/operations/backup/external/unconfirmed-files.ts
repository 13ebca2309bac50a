/** Selects what a backup copies from a server whose files may be damaged. */
import { logsSince, type LoadableCopy } from '../../../zookeeper/files/index.js';
import type { ServerCopy } from '../../../servers/copies/index.js';
import { takeBytes, toDataSource, withEmptySnapshot, type DataSource } from '../../data/index.js';

/** Returns the snapshot of the copy's best state, and the logs up to the end of that state. */
export function selectLoadableFiles(copy: LoadableCopy<ServerCopy>): DataSource {
  const { inventory, state } = copy;
  const all = toDataSource(copy);
  const needed = logsSince([...all.files.datalog.keys()], state.snapshot?.zxid ?? 0n);
  const datalog = new Map<string, number>();
  for (const { name, ranges } of inventory.logs) {
    const end = ranges.findLast(({ last }) => last <= state.zxid)?.end;
    if (end !== undefined && needed.includes(name)) datalog.set(name, end);
  }
  const files = { data: new Map([...all.files.data].filter(([name]) => name === state.snapshot?.name)), datalog };
  const source: DataSource = {
    files,
    read: (folder, name) => takeBytes(all.read(folder, name), files[folder].get(name) ?? 0),
  };
  return state.snapshot ? source : withEmptySnapshot(source);
}
