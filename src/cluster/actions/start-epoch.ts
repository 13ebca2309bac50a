/**
 * Moves the data of a stopped member into a new epoch, and ends its sessions. The member may be on another host, so
 * scripts do the work there.
 */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { epochOf } from '../../zookeeper/index.js';
import { temporaryServerOptions } from '../model/file-settings.js';
import type { FilesCommand } from '../placement/placement.js';
import { placementOf } from '../placement/placement-of.js';
import READ_SESSIONS from './read-sessions.sh';
import WRITE_EPOCH from './write-epoch.sh';
import { MIB } from '../../runtime/bytes.js';

interface MemberState {
  /** The highest epoch that the member knows. */
  readonly epoch: number;
  readonly sessions: readonly bigint[];
}

/** Chooses the new epoch, and formats the log that starts it. The format of logs belongs to the module `backup`. */
export type PlanEpoch = (state: MemberState & { readonly lastChangeAt: string | null }) => {
  readonly epoch: number;
  readonly log: { readonly name: string; readonly content: Buffer };
};

type ScriptTarget = Omit<FilesCommand, 'command'>;

/** Splits a text into arguments, because Linux limits the length of each argument to 128 KB. */
const ARGUMENT_CHUNK = /.{1,65536}/g;
/** How long a swarm host may take to start a script, in addition to the time that the script runs. */
const SCRIPT_START_TIMEOUT_MS = 30_000;

/** Starts a new epoch in the member's data. Safe to repeat, which raises the epoch again. */
export async function startEpoch(
  { lastChangeAt, ...target }: ScriptTarget & { readonly lastChangeAt: string | null },
  { engine, planEpoch }: { readonly engine: Engine; readonly planEpoch: PlanEpoch },
): Promise<void> {
  const state = await readState(engine, target);
  const { epoch, log } = planEpoch({ ...state, lastChangeAt });
  const parts = log.content.toString('base64').match(ARGUMENT_CHUNK) ?? [];
  await runScript(engine, target, 'start a new epoch', [WRITE_EPOCH, 'write-epoch', String(epoch), log.name, ...parts]);
}

async function readState(engine: Engine, target: ScriptTarget): Promise<MemberState> {
  const action = 'read the sessions';
  const { settings } = target.record;
  const heapMib = Math.floor(settings.heapBytes / MIB);
  const limits = [heapMib, Math.ceil(target.timeoutMs / 1000)].map(String);
  const script = [READ_SESSIONS, 'read-sessions', ...limits, temporaryServerOptions(settings)];
  const output = await runScript(engine, target, action, script);
  const valuesOf = (key: string): bigint[] =>
    Array.from(output.matchAll(new RegExp(`^${key}: (0x[0-9a-f]+|\\d+)$`, 'gm')), ([, value = '']) => BigInt(value));
  const [zxid] = valuesOf('Zxid');
  const [accepted] = valuesOf('Epoch');
  const [count] = valuesOf('Sessions');
  const sessions = valuesOf('Session');
  // The output of a swarm job is not always complete.
  if (zxid === undefined || accepted === undefined || count !== BigInt(sessions.length))
    throw scriptError(action, target, 'the output is incomplete');
  return { epoch: Math.max(epochOf(zxid), Number(accepted)), sessions };
}

async function runScript(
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
  throw scriptError(action, target, stderr.toString().trim() || `exit code ${exitCode}`);
}

const scriptError = (action: string, { record, member }: ScriptTarget, reason: string): ZkdError =>
  new ZkdError('failure', `Cannot ${action} in the data of member ${member.id}: ${reason}`, {
    details: { cluster: record.cluster, member: member.id },
  });
