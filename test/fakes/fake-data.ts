/** The data of a fake server, which it keeps in the file of its transaction log. */
import type { FakeContainer } from './fake-engine.js';

export const SNAPSHOT = '/data/version-2/snapshot.0';
export const LOG = '/datalog/version-2/log.1';

export interface FakeData {
  /** The number of the last write. */
  readonly last: number;
  readonly znodes: readonly (readonly [write: number, name: string])[];
}

const logOf = ({ files }: FakeContainer): string => files.get(LOG)?.content?.toString() ?? '';
/** Whether a log is in ZooKeeper's real format. Backup tests write such logs, and the fake leaves them unchanged. */
const isReal = (log: string): boolean => log !== '' && !log.startsWith('{');

export function dataOf(container: FakeContainer): FakeData {
  const log = logOf(container);
  return log === '' || isReal(log) ? { last: 0, znodes: [] } : (JSON.parse(log) as FakeData);
}

export function putData(container: FakeContainer, data: FakeData): void {
  if (isReal(logOf(container))) return;
  container.files.put({ path: LOG, content: JSON.stringify(data), mode: 0o644, uid: 1000, gid: 1000 });
}
