/** Decides what a line of the shell runs. */
import { ZkdError } from '../../errors.js';
import { rewriteLine } from '../input/equivalent-lines.js';
import { BUILTINS, checkArguments, type Builtin } from './builtins.js';
import type { Catalog, CatalogEntry } from './catalog.js';
import { unknownCommandError } from './unknown-command.js';
import { literalText, splitWords, type Word } from './words.js';
import { rejectQuotedFlags, SPELLINGS, translate, type Translation } from './zkcli.js';

export type Step =
  | {
      readonly name: string;
      readonly builtin: Builtin;
      readonly args: readonly string[];
      readonly flags: readonly string[];
    }
  | { readonly command: CatalogEntry; readonly argv: readonly string[]; readonly translation: Translation };

export interface LineRules {
  readonly catalog: Catalog;
  /** The flags that only the shell itself takes, with their dashes. */
  readonly targetFlags: ReadonlySet<string>;
  /** Whether the shell was started with `--yes`. */
  readonly yes: boolean;
  /** Whether commands of zkCli.sh run without a question, as they do there. */
  readonly trustsZkCli: boolean;
}

const OUTPUT_FLAGS = ['--json', '--quiet', '-q', '--no-color'];

/** Returns the steps of a line, which are none for a comment. Throws `usage` if the shell cannot run the line. */
export function planLine(line: string, rules: LineRules): Step[] {
  const allWords = splitWords(line);
  const words = withoutProgram(allWords);
  const texts = words.map(({ text }) => text);
  const [name] = texts;
  if (name === undefined) return [];
  rejectQuotedFlags(words);
  const ownWords = texts.includes('--') ? texts.slice(0, texts.indexOf('--')) : texts;
  const flags = ownWords.filter((word) => OUTPUT_FLAGS.includes(word));
  if (ownWords.includes('--help') || ownWords.includes('--help-all')) return [helpStep(ownWords, flags)];
  const args = words.slice(1).filter(({ text }) => !OUTPUT_FLAGS.includes(text));
  // With a path, `history` is the `znode` command.
  const builtin = name === 'history' && args.length > 0 ? undefined : BUILTINS.get(name);
  if (!builtin) return planCommands(words, ownWords, rules, words.length < allWords.length);
  const values = args.map((word) => (name === 'addauth' ? literalText(word) : word.text));
  rejectTargetFlags(ownWords, rules);
  checkArguments(name, builtin, values);
  return [{ name, builtin, args: values, flags }];
}

/** Whether the line starts with the name of a command, whatever follows. */
export function startsWithCommand(line: string, catalog: Catalog): boolean {
  const [name = ''] = line.replace(/^(zkd\s+)?znode\s+/, '').split(/\s/, 1);
  return BUILTINS.has(name) || SPELLINGS.has(name) || catalog.commands.some(({ id }) => id.split(':')[0] === name);
}

/** Drops `zkd znode` from a command that was copied from the manual. */
function withoutProgram(words: readonly Word[]): readonly Word[] {
  const start = words[0]?.text === 'zkd' ? 1 : 0;
  return words[start]?.text === 'znode' && words.length > start + 1 ? words.slice(start + 1) : words;
}

function helpStep(words: readonly string[], flags: readonly string[]): Step {
  const args = words.filter((word) => !word.startsWith('-')).slice(0, 2);
  return { name: 'help', builtin: BUILTINS.get('help') as Builtin, args, flags };
}

function planCommands(
  words: readonly Word[],
  ownWords: readonly string[],
  rules: LineRules,
  hasProgram: boolean,
): Step[] {
  const { catalog } = rules;
  return translate(words, catalog.takesValue).map((translation) => {
    const found = catalog.find(rewriteLine(['znode', ...translation.words]).slice(1));
    if (!found) throw unknownCommandError(translation.words, catalog);
    rejectTargetFlags(ownWords, rules);
    const { command, rest } = found;
    const isConfirmed = rules.yes || (rules.trustsZkCli && translation.isUnaskedInZkCli === true);
    const argv = isConfirmed && 'yes' in command.flags ? ['--yes', ...rest] : rest;
    const isZkCliCreate = !hasProgram && command.id === 'create' && !ownWords.some(isCreateFlagOfZkd);
    return { command, argv, translation: { ...translation, isZkCliCreate } };
  });
}

/** Whether a word is a flag that the `create` of zkCli.sh does not have. */
const isCreateFlagOfZkd = (word: string): boolean => /^-(?![sect]+$)\D/.test(word) && !OUTPUT_FLAGS.includes(word);

function rejectTargetFlags(words: readonly string[], { targetFlags }: LineRules): void {
  const flag = words.map((word) => word.split('=', 1)[0] ?? '').find((name) => targetFlags.has(name));
  if (flag === undefined) return;
  throw new ZkdError('usage', `${flag} cannot be used on a line, because all commands use the shell's session`, {
    suggestions: [`Exit, and pass ${flag} to "zkd znode shell"`],
  });
}
