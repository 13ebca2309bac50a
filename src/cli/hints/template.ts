/** Shows how jq does the job of the templates that users know from docker and kubectl. Pure. */
import { findJsonFields } from '../help/json-fields.js';

const TEMPLATE = /\{\{.*\}\}|(?:^|=)(?:jsonpath|go-template|custom-columns)=/s;
const FORMAT_FLAG = /^(?:--format|--output|-o|-f)(?:=|$)/;

/** Returns the template among the words of a command line, if a flag for the format has one. */
export function findTemplate(argv: readonly string[]): string | undefined {
  const isValue = (word: string, index: number): boolean =>
    FORMAT_FLAG.test(word) || FORMAT_FLAG.test(argv[index - 1] ?? '');
  return argv.find((word, index) => isValue(word, index) && TEMPLATE.test(word));
}

/** Returns the filter for the template's fields if one object has them all, and otherwise that for the document. */
function toFilter(template: string, command: string): string {
  const requested = Array.from(template.matchAll(/\.(\w+)/g), ([, name = '']) => name.toLowerCase());
  for (const [path, list] of Object.entries(findJsonFields(command))) {
    const names = list.split(', ');
    const fields = requested.flatMap((field) => names.find((name) => name.toLowerCase() === field) ?? []);
    if (fields.length === 0 || fields.length < requested.length) continue;
    const paths = fields.map((field) => `.${field}`).join(', ');
    if (fields.length === 1) return `-r '${path === '.' ? '' : path}${paths}'`;
    return `-r '${path} | [${paths}] | @tsv'`;
  }
  return '.';
}

export function suggestJq(template: string, command: string): string {
  return `zkd takes no template. Pass the same arguments with --json, and use jq: zkd ${command} --json | jq ${toFilter(template, command)}`;
}
