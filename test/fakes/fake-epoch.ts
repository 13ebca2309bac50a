/** Simulates the scripts that a rescue runs on the files of a member. */
import type { ExecResult } from '../../src/engine/index.js';
import type { FakeContainer } from './fake-engine.js';

/** The one session that every member has. */
export const OPEN_SESSION_ID = 0x100_0000_0000_0001n;

/** Runs a rescue script. Returns undefined for other commands. */
export function runEpochScript({ files }: FakeContainer, command: readonly string[]): Partial<ExecResult> | undefined {
  const [script, epoch = '', log = '', ...parts] = command.slice(3);
  const put = (path: string, content: Buffer | string): unknown =>
    files.put({ path, content, mode: 0o644, uid: 1000, gid: 1000 });
  if (script === 'read-sessions') {
    const accepted = files.get('/data/version-2/acceptedEpoch')?.content?.toString() ?? '1';
    const lines = [
      'Zxid: 0x100000001',
      `Session: 0x${OPEN_SESSION_ID.toString(16)}`,
      'Sessions: 1',
      `Epoch: ${accepted}`,
    ];
    return { stdout: Buffer.from(lines.join('\n')) };
  }
  if (script !== 'write-epoch') return undefined;
  put('/data/version-2/acceptedEpoch', epoch);
  put('/data/version-2/currentEpoch', epoch);
  put(`/datalog/version-2/${log}`, Buffer.from(parts.join(''), 'base64'));
  return {};
}
