/** Names the command that repeats an interrupted restore. Pure. */
import { cmd, type Advice } from '../../runtime/text/suggestion.js';
import type { RestoreMark } from './record.js';

/** Earlier versions of zkd did not record the arguments, so the command then has a placeholder for the file. */
export const suggestRestoreAgain = (name: string, { args = ['FILE', name, '--replace'] }: RestoreMark): Advice =>
  cmd`zkd cluster restore ${args}`;
