/** Tells the NAME of `cluster backup [NAME] [FILE]` from its FILE. That never depends on what exists. Pure. */
import { isClusterName } from '../../cluster/index.js';
import { hasCode, hasReason, ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { OUTPUT_FORMATS } from '../flags/common/output.js';
import { TARGET_FLAGS } from '../flags/target/names.js';
import type { Invocation } from './invocation.js';

export interface BackupOperands {
  readonly name?: string;
  readonly file?: string;
}

/** `args` has the first argument as `name`, whatever it means. */
export function readBackupOperands(args: BackupOperands, invocation: Invocation): BackupOperands {
  const { name, file } = args;
  const output = invocation.explicitValueOf('output');
  if (output !== undefined) {
    if (file !== undefined) throw new ZkdError('usage', 'FILE cannot be used with --output');
    rejectFormat(output);
    return { name, file: output };
  }
  if (name === undefined) return {};
  if (file !== undefined) {
    rejectSwappedArguments(name, file);
    return { name, file };
  }
  return isClusterName(name) && !TARGET_FLAGS.some(invocation.isExplicit) ? { name } : { file: name };
}

/** In lists, `--output` selects a format. */
function rejectFormat(output: string): void {
  if (!OUTPUT_FORMATS.some((format) => format === output)) return;
  throw new ZkdError('usage', `--output takes the file to write, but "${output}" is a format`, {
    suggestions: ['To print the result as JSON, use --json', advice`For a file, use ${cmd`--output ${`./${output}`}`}`],
  });
}

/** `cluster restore` takes the file first. */
function rejectSwappedArguments(first: string, second: string): void {
  if (isClusterName(first) || !isClusterName(second) || first === '') return;
  throw new ZkdError('usage', 'The name of the ensemble comes before the file', {
    suggestions: [cmd`zkd cluster backup ${second} ${first}`],
  });
}

/** Adds the spelling of a file to the error, if the only argument is not known as a name. */
export function suggestBackupFile(error: Error, { name, file }: BackupOperands, invocation: Invocation): Error {
  const isUnknownName = hasReason(error, 'no-such-ensemble') || hasCode(error, 'engine-unavailable');
  const hasOtherFile = file !== undefined || ['output', 'dir'].some(invocation.isExplicit);
  if (!(error instanceof ZkdError) || !isUnknownName || name === undefined || hasOtherFile) return error;
  if (readBackupOperands({ name }, invocation).name === undefined) return error;
  const suggestion = advice`If "${name}" is the file to write: ${cmd`zkd cluster backup ${`./${name}`}`}`;
  return error.with({ suggestions: [suggestion, ...error.suggestions] });
}
