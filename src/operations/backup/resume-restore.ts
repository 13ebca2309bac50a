/** Recognises a restore that was interrupted, and finishes one whose members have already started. */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import {
  bringUp,
  concealStoredSecrets,
  type ExplicitSettings,
  UP_WITH_STORED_SETTINGS,
  type RestoreMark,
  type UpContext,
  type UpResult,
} from '../../cluster/index.js';
import { messageOf, ZkdError } from '../../errors.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { changesOf, CONFIG_NODE, type Transaction } from '../../zookeeper/files/index.js';
import { openData, parseLogPoint, readTransactionLogs, type DataOrigin, type LogPoint } from '../data/index.js';
import { toUpRequest, type RestorePlan } from './plan-restore.js';
import type { NamedRequest, RestoreRequest, RestoreResult } from './restore-request.js';

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

/** Replaces secrets with references, which `up` rejects instead of using them as values. */
const withoutSecrets = (settings: ExplicitSettings): ExplicitSettings =>
  concealStoredSecrets(settings, 'restore').settings;

/** Returns an id for the restored data, so that running the same command again can finish the work. */
export const restoreIdOf = (data: object, before: LogPoint | undefined): string =>
  hashOf(JSON.stringify(data) + (before?.text ?? ''));

/** Returns a value that two runs share only if they restore the same state with the same public settings. */
export const outcomeOf = ({ settings }: RestoreRequest, { state }: RestorePlan): string =>
  hashOf(`${state.zxid} ${JSON.stringify(withoutSecrets(settings({})))}`);

/** Makes the paths absolute, so that a restore can be repeated from any folder. */
export function resolveOrigin(from: DataOrigin): DataOrigin {
  if ('file' in from) return from.stdin ? from : { file: resolve(from.file) };
  if ('cluster' in from) return from;
  return { places: from.places.map(({ kind, name }) => ({ kind, name: kind === 'dir' ? resolve(name) : name })) };
}

/** Returns the arguments that repeat a restore. */
export function argumentsOf({ from, name, replace, flags = [] }: NamedRequest): string[] {
  const otherFlags = flags.map(concealFlag);
  return [...argumentsOfOrigin(resolveOrigin(from)), name, ...(replace ? ['--replace'] : []), ...otherFlags];
}

function concealFlag(flag: string): string {
  const [, javaOptions] = /^--java-options=(.+)$/s.exec(flag) ?? [];
  if (javaOptions !== undefined) return `--java-options=${withoutSecrets({ javaOptions }).javaOptions}`;
  const [, key, value = ''] = /^--set=([^=]*)=(.*)$/s.exec(flag) ?? [];
  if (key === undefined) return flag;
  return `--set=${key}=${withoutSecrets({ set: { [key]: value } }).set?.[key]}`;
}

function argumentsOfOrigin(from: DataOrigin): string[] {
  if ('cluster' in from) return [`--from-cluster=${from.cluster}`];
  if ('file' in from) return [from.file];
  return from.places.map(({ kind, name }) => `--from-${kind}=${name}`);
}

/**
 * Returns the source and the point in time that the first run of this restore chose. The request cannot be evaluated
 * again: a duration such as `10m` would now mean a later time, and the ensemble's own files may be gone.
 */
export function originOfFirstRun(
  { before, saved, source }: RestoreMark,
  isOwn: boolean,
): Partial<Pick<RestoreRequest, 'from' | 'before'>> {
  if (source !== undefined) return { from: { file: source }, before: undefined };
  return {
    ...(before !== undefined && { before: parseLogPoint(before) }),
    // Earlier versions of zkd did not save the source.
    ...(isOwn && saved && { from: { file: saved } }),
  };
}

/**
 * Finishes a restore whose members have started with their data. Returns its result if the ensemble still has exactly
 * the requested state. Otherwise returns undefined if the data may be replaced, and rejects with `conflict` if not.
 */
export async function finishRestore(
  request: NamedRequest,
  plan: RestorePlan,
  earlier: RestoreMark,
  context: UpContext,
): Promise<RestoreResult | undefined> {
  const { name, replace } = request;
  const saved = earlier.saved ?? null;
  const result = await startAllMembers(request, plan, context);
  const isSame = earlier.outcome === outcomeOf(request, plan);
  if (result && isSame && (await isUnchangedSince(earlier.epoch, name, context)))
    return { ...result, changed: true, backup: plan.backup, saved, epoch: earlier.epoch };
  const difference = isSame ? 'its znodes may have changed since' : 'it may have had other data or settings';
  const finding = `An interrupted restore has already started ensemble "${name}", and ${difference}`;
  if (!replace)
    throw new ZkdError('conflict', finding, {
      suggestions: [
        advice`To keep its data: ${cmd`zkd cluster up ${name}`}`,
        'To replace its data, run the same command with --replace',
      ],
      details: { cluster: name },
    });
  const savedNote = saved === null ? '' : `. The data from before the interrupted restore is in ${saved}`;
  context.observer.warn(`${finding}. zkd restores it again${savedNote}`);
  return undefined;
}

/** Returns undefined if the ensemble does not become ready, but may be replaced all the same. */
async function startAllMembers(
  request: NamedRequest,
  plan: RestorePlan,
  context: UpContext,
): Promise<UpResult | undefined> {
  const { dryRun, replace, acceptDataLoss } = request;
  const up = { ...UP_WITH_STORED_SETTINGS, ...toUpRequest(request, plan), explicitSettings: {}, wait: true, dryRun };
  try {
    return await bringUp({ ...up, caller: { isRecovering: true } }, context);
  } catch (error) {
    if (!replace || !acceptDataLoss || context.signal.aborted) throw error;
    context.observer.warn(`The interrupted restore cannot be finished: ${messageOf(error)}`);
    return undefined;
  }
}

/** Returns whether the logs prove that no znode has changed since a restore started this epoch. */
function isUnchangedSince(epoch: number, name: string, context: UpContext): Promise<boolean> {
  const start = BigInt(epoch) << 32n;
  const check = withCleanUp(async (defer) => {
    const sourceContext = { ...context, defer, openEngine: async () => context.engine };
    const { source } = await openData({ cluster: name }, ['datalog'], sourceContext);
    let first: bigint | undefined;
    for await (const { fault, transactions } of readTransactionLogs(source, start)) {
      context.signal.throwIfAborted();
      // The gap before the first transaction is the restore itself.
      if ((fault && first !== undefined) || transactions.some(changesZnode)) return false;
      first ??= transactions[0]?.zxid;
    }
    return first === start + 1n;
  });
  const only = (): boolean => !context.signal.aborted;
  return check.catch(ignoreError('Logs that cannot be read prove nothing', { fallback: false, only }));
}

/** The list of members does not count, because the restore itself changes it. */
const changesZnode = (transaction: Transaction): boolean =>
  changesOf(transaction).some(({ path }) => path !== CONFIG_NODE);
