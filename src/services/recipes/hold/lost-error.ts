/** The error for a lost lock or leadership, including what happened to the command that ran. */
import { ZkdError } from '../../../errors.js';
import { describeOtherUserProcesses } from '../../../runtime/process/other-user-processes.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import type { AcquiredLock } from './acquire.js';
import type { RunOutcome } from './run-holding.js';

/** The texts that explain why a lock or leadership was lost. */
export const LOSS_CAUSES: Readonly<Record<NonNullable<RunOutcome['loss']>, string>> = {
  unproven: 'the session was not confirmed in time',
  expired: 'the session expired',
  removed: 'another client removed its znode',
  unguarded: 'the watchdog process that guards the command exited',
};

function describeOutcome({ survivors, uncertainty }: Pick<RunOutcome, 'survivors' | 'uncertainty'>): string {
  if (survivors.length > 0)
    return `zkd has no permission to stop ${describeOtherUserProcesses(survivors)}, which is still running`;
  if (uncertainty === null) return 'the command was stopped';
  return `the command was stopped, but processes that it started may still be running (${uncertainty})`;
}

/**
 * Returns the error for a lost lock or leadership. `topic` selects the command to suggest. If the user's command was
 * started, `command` describes how it exited, and which of its processes could not be stopped.
 */
export function lockLostError(
  topic: 'lock' | 'leader',
  { path, node }: AcquiredLock,
  loss: NonNullable<RunOutcome['loss']>,
  command?: Pick<RunOutcome, 'exitCode' | 'survivors' | 'uncertainty'>,
): ZkdError {
  const { survivors = [] } = command ?? {};
  const commandExitCode = survivors.length === 0 ? command?.exitCode : undefined;
  const outcome = command ? ` while the command was running, and ${describeOutcome(command)}` : '';
  return new ZkdError('lost', `"${path}" was lost${outcome}: ${LOSS_CAUSES[loss]}`, {
    details: {
      reason: loss,
      path,
      node,
      ...(commandExitCode !== undefined && { commandExitCode }),
      ...(survivors.length > 0 && { processes: survivors.map(({ pid }) => pid) }),
    },
    suggestions: [cmd`zkd ${topic} inspect ${path}`],
  });
}
