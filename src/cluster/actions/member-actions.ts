/** Runs one action on several members in parallel and reports the result of each, for `start` and `stop`. */
import { messageOf, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

export interface MemberAction {
  readonly id: number;
  readonly container: string;
  readonly action: 'started' | 'stopped' | 'restarted' | 'removed' | 'unchanged';
  readonly error: string | null;
}

/** The output of `start` and `stop`. */
export interface ActionResult {
  readonly cluster: string;
  readonly changed: boolean;
  readonly members: readonly MemberAction[];
  /** The removed volumes. This list is always empty. */
  readonly volumes: readonly string[];
  readonly tookMs: number;
}

export interface MemberTask {
  readonly id: number;
  readonly container: string;
  /** The action to run, or undefined if there is nothing to do. */
  readonly act: (() => Promise<void>) | undefined;
}

export interface TaskOptions {
  readonly cluster: string;
  /** The reported action for members that were changed. */
  readonly action: 'started' | 'stopped';
  readonly signal: AbortSignal;
  readonly startedAt: number;
}

/**
 * Runs all tasks. A failure of one does not stop the others. If only some succeed, the error has exit code 9 and lists
 * all results; otherwise it has the code of the failure. An abort of `signal` rejects with its reason, and completed
 * tasks are not undone.
 */
export async function actOnMembers(tasks: readonly MemberTask[], options: TaskOptions): Promise<ActionResult> {
  const { cluster, action, signal, startedAt } = options;
  const errors: unknown[] = [];
  const members = await Promise.all(
    tasks.map(async ({ id, container, act }): Promise<MemberAction> => {
      if (!act) return { id, container, action: 'unchanged', error: null };
      try {
        signal.throwIfAborted();
        await act();
        return { id, container, action, error: null };
      } catch (error) {
        if (signal.aborted) throw signal.reason;
        errors.push(error);
        return { id, container, action: 'unchanged', error: messageOf(error) };
      }
    }),
  );
  const changed = members.some((member) => member.action !== 'unchanged');
  const result: ActionResult = {
    cluster,
    changed,
    members,
    volumes: [],
    tookMs: Math.round(performance.now() - startedAt),
  };
  const [first] = errors;
  if (errors.length === 0) return result;
  if (errors.length === 1 && !changed) throw first;
  throw combineFailures(result, errors, action);
}

function combineFailures(result: ActionResult, errors: readonly unknown[], action: TaskOptions['action']): ZkdError {
  const failures = result.members.flatMap(({ container, error }) => (error === null ? [] : [`${container}: ${error}`]));
  const [code, ...others] = new Set(
    errors.map((error): ExitCodeName => (error instanceof ZkdError ? error.code : 'failure')),
  );
  const hasSingleCause = !result.changed && others.length === 0;
  return new ZkdError(
    hasSingleCause && code ? code : 'partial',
    `Not all members of ensemble "${result.cluster}" could be ${action}: ${failures.join('; ')}`,
    {
      suggestions: [cmd`zkd cluster ps ${result.cluster}`, 'Run the same command again'],
      details: { ...result, failures },
    },
  );
}
