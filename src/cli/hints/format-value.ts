/**
 * Corrects the error for a value of `--format`. Most commands have that flag only for the values that they accept, so
 * their parser reports it as unknown for all others. Pure.
 */
import { invalidValue, ZkdError } from '../../errors.js';
import { unknownFlagsOf } from '../failure.js';
import { takesTemplate } from '../output/template/commands.js';
import { FLAG_ALIASES } from './table/flags.js';
import type { CommandSummary } from './table/scope.js';

const FLAG = '--format';

/** Returns undefined if the error is about something else, or if the command takes no value at all for the flag. */
export function explainFormatValue(error: Error, command: CommandSummary, argv: readonly string[]): Error | undefined {
  if (!unknownFlagsOf(error).includes(FLAG)) return undefined;
  const alias = FLAG_ALIASES.find(({ flags, appliesTo }) => flags.includes(FLAG) && appliesTo(command));
  if (!alias) return undefined;
  const words = alias.replacement.includes('--output') ? 'a value of --output' : 'json';
  const expected = takesTemplate(command) ? `${words}, or a template such as '{{.FIELD}}'` : words;
  const value = findValue(argv);
  if (value === undefined) return new ZkdError('usage', `${FLAG} requires a value: use ${expected}`);
  return invalidValue(FLAG, value, expected);
}

function findValue(argv: readonly string[]): string | undefined {
  const index = argv.findIndex((word) => word === FLAG || word.startsWith(`${FLAG}=`));
  if (argv[index] !== FLAG) return argv[index]?.slice(FLAG.length + 1);
  const next = argv[index + 1];
  return next?.startsWith('-') ? undefined : next;
}
