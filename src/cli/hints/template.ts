/** Shows how jq does the job of the templates that users know from docker and kubectl. Pure. */
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { findCommandFacts, makesChanges } from '../command-table/find.js';
import { findJsonFields } from '../help/json-fields.js';

const TEMPLATE = /\{\{.*\}\}|(?:^|=)(?:jsonpath|go-template|custom-columns)=/s;
const FORMAT_FLAG = /^(?:--format|--output|-o|-f)(?:=|$)/;
const CONSENT_FLAG = /^(?:--yes|-[a-zA-Z]*y[a-zA-Z]*)$/;
const TEMPLATE_PREFIX = /^(?:-[-a-z]+=)?(?:go-template=|table )?/;
const FIELD = /\{\{ *\.(\w+) *\}\}/g;
/** Matches the text between fields that means the same in a string of jq, and needs no quoting in a shell. */
const PLAIN_TEXT = /^(?:[\w :/,=@.-]|\\t)*$/;

/** Returns the hint if a flag for the format has a template. It repeats the other words only if they change nothing. */
export function suggestJq(command: string, argv: readonly string[]): Suggestion | undefined {
  const isTemplate = (word: string, index: number): boolean =>
    TEMPLATE.test(word) && (FORMAT_FLAG.test(word) || FORMAT_FLAG.test(argv[index - 1] ?? ''));
  const index = argv.findIndex(isTemplate);
  const template = argv[index];
  if (template === undefined) return undefined;
  const name = command.split(' ');
  if (mayChange(name, argv)) return 'zkd takes no template. Use --json, and filter it with jq';
  const flagIndex = FORMAT_FLAG.test(template) ? index : index - 1;
  const others = argv.filter((word, position) => (position < flagIndex || position > index) && word !== '--json');
  const filter = toFilter(template.replace(TEMPLATE_PREFIX, ''), command);
  return advice`zkd takes no template, so use jq: ${cmd`zkd ${name} ${others} --json`} | jq ${filter}`;
}

function mayChange(name: readonly string[], argv: readonly string[]): boolean {
  // A variable can select the change that this flag confirms.
  if (argv.some((word) => CONSENT_FLAG.test(word))) return true;
  const facts = findCommandFacts(name);
  return facts !== undefined && makesChanges(facts, argv);
}

/** Translates the template if an object that is always in the document has all its fields. Otherwise selects all. */
function toFilter(template: string, command: string): string {
  const requested = Array.from(template.matchAll(FIELD), ([, field = '']) => field.toLowerCase());
  const text = template.replace(FIELD, '');
  if (requested.length === 0 || !PLAIN_TEXT.test(text)) return '.';
  const fieldsByPath = findJsonFields(command);
  const topFields = fieldsByPath['.']?.split(', ') ?? [];
  for (const [path, list] of Object.entries(fieldsByPath)) {
    const [, topField] = /^\.(\w+)/.exec(path) ?? [];
    const fields = new Map(list.split(', ').map((field) => [field.toLowerCase(), field]));
    if (topFields.includes(`${topField}?`) || !requested.every((field) => fields.has(field))) continue;
    if (text === '' && requested.length === 1)
      return `-r '${path.replace(/^\.$/, '')}.${fields.get(requested[0] ?? '')}'`;
    const line = template.replace(FIELD, (_, field: string) => `\\(.${fields.get(field.toLowerCase())})`);
    return `-r '${path} | "${line}"'`;
  }
  return '.';
}
