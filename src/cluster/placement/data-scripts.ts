/** Runs scripts on the files of a member. The member may be on another host, so the scripts do the work there. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { MIB } from '../../runtime/bytes.js';
import { epochOf } from '../../zookeeper/index.js';
import { temporaryServerOptions } from '../model/file-settings.js';
import { placementOf } from './placement-of.js';
import type { FilesCommand } from './placement.js';
import READ_SESSIONS from './read-sessions.sh';

export type ScriptTarget = Omit<FilesCommand, 'command'>;

/** What a server finds in the files of a member. */
export interface LoadedData {
  readonly zxid: bigint;
  /** The highest epoch that the member knows. */
  readonly epoch: number;
  readonly sessions: readonly bigint[];
  /** The time at which a log was last written, or undefined if there is none. */
  readonly writtenAtMs: number | undefined;
}

/** How long a swarm host may take to start a script, in addition to the time that the script runs. */
const SCRIPT_START_TIMEOUT_MS = 30_000;
const UNLOADABLE_EXIT_CODE = 3;

/** Loads the member's files in a temporary server, and changes none. A crash has the reason `unloadable`. */
export async function loadInTemporaryServer(engine: Engine, target: ScriptTarget): Promise<LoadedData> {
  const action = 'load the data';
  const { settings } = target.record;
  const heapMib = Math.floor(settings.heapBytes / MIB);
  const limits = [heapMib, Math.ceil(target.timeoutMs / 1000)].map(String);
  const script = [READ_SESSIONS, 'read-sessions', ...limits, temporaryServerOptions(settings)];
  const output = await runDataScript(engine, target, action, script);
  const valuesOf = (key: string): bigint[] =>
    Array.from(output.matchAll(new RegExp(`^${key}: (0x[0-9a-f]+|\\d+)$`, 'gm')), ([, value = '']) => BigInt(value));
  const [zxid] = valuesOf('Zxid');
  const [accepted] = valuesOf('Epoch');
  const [count] = valuesOf('Sessions');
  const [written] = valuesOf('Written');
  const sessions = valuesOf('Session');
  // The output of a swarm job is not always complete.
  if (zxid === undefined || accepted === undefined || count !== BigInt(sessions.length))
    throw scriptError(action, target, 'the output is incomplete');
  const writtenAtMs = written === undefined ? undefined : Number(written) * 1000;
  return { zxid, epoch: Math.max(epochOf(zxid), Number(accepted)), sessions, writtenAtMs };
}

/** Runs a bash script, which is followed by its name and its arguments. Returns its output. */
export async function runDataScript(
  engine: Engine,
  target: ScriptTarget,
  action: string,
  script: readonly string[],
): Promise<string> {
  const { exitCode, stdout, stderr } = await placementOf(engine, target.record.settings).runOnFiles({
    ...target,
    command: ['/bin/bash', '-c', ...script],
    timeoutMs: target.timeoutMs + SCRIPT_START_TIMEOUT_MS,
  });
  if (exitCode === 0) return stdout.toString();
  throw scriptError(action, target, stderr.toString().trim() || `exit code ${exitCode}`, exitCode);
}

const scriptError = (action: string, { record, member }: ScriptTarget, cause: string, exitCode?: number): ZkdError =>
  new ZkdError('failure', `Cannot ${action} of member ${member.id}: ${cause}`, {
    details: {
      cluster: record.cluster,
      member: member.id,
      ...(exitCode === UNLOADABLE_EXIT_CODE && { reason: 'unloadable' }),
    },
  });
