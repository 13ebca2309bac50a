/** Simulates the scripts that a recovery runs on the files of a member. */
import { posix } from 'node:path';
import type { ExecResult } from '../../src/engine/index.js';
import { LogReader, maxZxid } from '../../src/zookeeper/files/index.js';
import type { FakeContainer } from './fake-engine.js';

/** The one session that every member has. */
export const OPEN_SESSION_ID = 0x100_0000_0000_0001n;
/** The log that starts the new epoch. A fake server has only one log, so this one gets a name that zkd ignores. */
export const EPOCH_LOG = '/datalog/epoch-log';

/** Writes a file, and the folders above it. */
function put(container: FakeContainer, path: string, content?: Buffer | string): void {
  const parent = posix.dirname(path);
  if (!container.files.get(parent)) put(container, parent);
  container.files.put({ path, ...(content !== undefined && { content }), mode: 0o755, uid: 1000, gid: 1000 });
}

/** Runs a script of a recovery. Returns undefined for other commands. */
export function runEpochScript(container: FakeContainer, command: readonly string[]): Partial<ExecResult> | undefined {
  const [, , text = '', script, ...args] = command;
  if (script === 'read-sessions') return readSessions(container);
  if (script === 'write-epoch') writeEpoch(container, args);
  else if (script === 'trim-files') trimFiles(container, args);
  else if (text.includes('cp -a /from/')) copyFiles(container, text);
  else return undefined;
  return {};
}

function readSessions({ files }: FakeContainer): Partial<ExecResult> {
  const names = [...files.files('/data/version-2').keys()];
  if (!names.some((name) => name.includes('snapshot.')))
    return { exitCode: 3, stderr: Buffer.from('it has no snapshot') };
  const logs = [...files.files('/datalog/version-2').values()];
  const zxids = logs.flatMap((content) => new LogReader('log').push(content).map(({ zxid }) => zxid));
  const accepted = files.get('/data/version-2/acceptedEpoch')?.content?.toString() ?? '1';
  const lines = [
    `Zxid: 0x${maxZxid(zxids).toString(16)}`,
    `Session: 0x${OPEN_SESSION_ID.toString(16)}`,
    'Sessions: 1',
    `Epoch: ${accepted}`,
  ];
  return { stdout: Buffer.from(lines.join('\n')) };
}

function writeEpoch(container: FakeContainer, [id = '', epoch = '', , ...parts]: readonly string[]): void {
  put(container, '/data/myid', `${id}\n`);
  put(container, '/data/version-2/acceptedEpoch', epoch);
  put(container, '/data/version-2/currentEpoch', epoch);
  put(container, EPOCH_LOG, Buffer.from(parts.join(''), 'base64'));
}

function trimFiles(container: FakeContainer, [snapshot = '', ...sizes]: readonly string[]): void {
  for (let index = 0; index < sizes.length; index += 2) {
    const path = sizes[index] ?? '';
    const kept = container.files.get(path)?.content?.subarray(0, Number(sizes[index + 1]));
    if (kept?.length) put(container, path, kept);
    else container.files.delete(path);
  }
  if (snapshot !== '') put(container, '/data/version-2/snapshot.0', Buffer.from(snapshot, 'base64'));
}

function copyFiles(container: FakeContainer, script: string): void {
  for (const [, folder = ''] of script.matchAll(/rm -rf (\S+)/g))
    for (const path of container.files.files(folder).keys()) container.files.delete(path);
  for (const [, folder = ''] of script.matchAll(/cp -a (\S+)/g))
    for (const [path, content] of container.files.files(folder))
      put(container, path.replace('/from/', '/to/'), content);
}
