/** The hint for a template that a command cannot use. Pure. */
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { takesTemplate } from '../output/template/commands.js';
import { passesTemplate, USE_JQ } from '../output/template/flag.js';
import type { CommandSummary } from './table/scope.js';

const TEMPLATE = /\{\{|(?:^|=)(?:jsonpath|go-template|custom-columns)=/s;
const FORMAT_FLAG = /^(?:--format|--output|-o|-f)$/;
const FLAG_WITH_VALUE = /^(?:--format=|--output=|-[of](?:=|(?=.*\{\{)))/s;

/** Returns the hint if a flag for the format has a template that the command does not take. */
export function findTemplateHint(command: CommandSummary, argv: readonly string[]): Suggestion | undefined {
  const isTemplate = (word: string, index: number): boolean =>
    TEMPLATE.test(word) && (FLAG_WITH_VALUE.test(word) || FORMAT_FLAG.test(argv[index - 1] ?? ''));
  if (!argv.some(isTemplate) || passesTemplate(command, argv)) return undefined;
  if (takesTemplate(command)) return advice`Pass a template as for docker: ${cmd`--format ${'{{.FIELD}}'}`}`;
  return `This command takes no template. ${USE_JQ}`;
}
