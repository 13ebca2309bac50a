/** The errors of `znode restore --deleted` that lead to another command. */
import { ZkdError } from '../../errors.js';
import { formatPoint, type LogPoint } from '../../operations/data/index.js';
import type { UndoChoice, UndoPlan } from '../../operations/history/index.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { Owners } from '../../servers/sessions/index.js';
import { formatHex } from '../../zookeeper/index.js';
import { ownerOfChange } from '../render/undo/history.js';
import { listCandidates, UNCLEAR_CHOICE, undoCommand, type RestoreArguments } from '../render/undo/undo.js';

export const missingZxidError = (message: string, { path, fileFlags }: RestoreArguments): ZkdError =>
  new ZkdError('usage', message, {
    suggestions: [advice`To find the zxid: ${cmd`zkd znode restore ${path} --deleted --dry-run ${fileFlags}`}`],
  });

export const noDeletionError = (since: LogPoint, { path, fileFlags }: RestoreArguments): ZkdError =>
  new ZkdError('not-found', `The logs show no deletion to undo at or below "${path}" since ${formatPoint(since)}`, {
    suggestions: [
      'To look further back, run the same command with an earlier --since',
      'To undo a routine deletion, such as that of queue entries, pass the zxid of its first delete as --before',
      advice`To list all deletes: ${cmd`zkd znode history ${path} --recursive ${fileFlags}`}`,
    ],
    details: { path },
  });

export function unclearChoiceError(
  choice: UndoChoice,
  restore: RestoreArguments,
  clients: Owners | undefined,
): ZkdError {
  const deletions = [choice.deletion, ...choice.alternatives];
  const sessions = deletions.map(({ session }) => formatHex(session));
  const owners = new Map(sessions.map((session) => [session, ownerOfChange({ session, declared: null }, clients)]));
  const points = deletions.flatMap(({ starts }) => starts);
  return new ZkdError('usage', UNCLEAR_CHOICE, {
    suggestions: listCandidates(choice, { ...restore, owners }),
    details: { candidates: points.map(({ zxid }) => formatHex(zxid)) },
  });
}

/** Replaces the usual advice to add `--yes`, which requires `--before`, and would also restore a request to delete. */
export function unconfirmedUndoError({ start, past }: UndoPlan, restore: RestoreArguments): ZkdError {
  const command = undoCommand(restore, start.zxid, '--yes');
  const suggestions =
    past.summary.findRequests().length === 0
      ? [command]
      : [
          'To leave out the possible request, run the commands of the warning with --yes',
          advice`To include it: ${command}`,
        ];
  return new ZkdError('usage', 'Confirmation is required, but zkd cannot prompt here', { suggestions });
}
