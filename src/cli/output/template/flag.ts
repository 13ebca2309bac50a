/**
 * The flag `--format` for a template. A command has it only if the line has a template, so that every other value keeps
 * its meaning: that of an alias, or of the command's own `--format`. Pure.
 */
import { string } from '@oclif/core/flags';
import type { CommandSummary } from '../../hints/table/scope.js';
import type { FlagDefinition } from '../../input/invocation.js';
import { takesTemplate } from './commands.js';

export const USE_JQ = 'Use --json, and filter it with jq';

const FLAG = /^(?:--format|-f)$/;
const FLAG_WITH_VALUE = /^(?:--format=|-f)/;

/** Whether the line passes a template to a command that takes one. `argv` has the words before `--`. */
export function passesTemplate(
  command: CommandSummary,
  argv: readonly string[],
  flags: Readonly<Record<string, FlagDefinition>> = {},
): boolean {
  const takesValue = (word: string): boolean => word.startsWith('--') && flags[word.slice(2)]?.type === 'option';
  const isTemplate = (word: string, index: number): boolean => {
    const previous = argv[index - 1] ?? '';
    return word.includes('{{') && (FLAG.test(previous) || (FLAG_WITH_VALUE.test(word) && !takesValue(previous)));
  };
  return takesTemplate(command) && argv.some(isTemplate);
}

export const templateFlag: Readonly<Record<string, FlagDefinition>> = {
  format: string({
    char: 'f',
    exclusive: ['json', 'output'],
    // A template needs the JSON document, so that is what a command with its own `--format` has to produce.
    parse: () => Promise.resolve('json'),
  }),
};
