/** Formats the help of the shell and of its commands. */
import type { SurfaceFlag } from '../completion/line.js';
import { BUILTINS } from './builtins.js';
import { nameOf, type Catalog, type CatalogEntry } from './catalog.js';
import { unknownCommandError } from './unknown-command.js';
import { SPELLINGS } from './zkcli.js';

type Row = readonly [name: string, text: string];

/** Returns the help of the command with these words, or of the shell if there are none. */
export function renderHelp(words: readonly string[], catalog: Catalog): string[] {
  const [name] = words;
  if (name === undefined) return renderOverview(catalog);
  const builtin = BUILTINS.get(name);
  const spelling = SPELLINGS.get(name);
  const command = catalog.find(spelling?.command ?? words)?.command;
  const subcommands = catalog.commands.filter(({ id }) => id.startsWith(`${name}:`));
  const sections: string[][] = [];
  if (builtin) sections.push([[name, ...builtin.args].join(' '), builtin.summary]);
  if (spelling) sections.push([`As in zkCli.sh: ${name} ${spelling.usage}`]);
  if (command) sections.push(renderCommand(command));
  else if (subcommands.length > 0) sections.push(renderRows(subcommands.map(summaryRow)));
  if (sections.length === 0) throw unknownCommandError(words, catalog);
  return sections.flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]));
}

function renderOverview(catalog: Catalog): string[] {
  return [
    'Commands of "zkd znode", with the same flags. Paths may be relative:',
    ...renderRows(catalog.commands.map(summaryRow)),
    '',
    'Commands of the shell:',
    ...renderRows(Array.from(BUILTINS, ([name, { summary }]) => [name, summary])),
    '',
    'Spellings of zkCli.sh:',
    ...Array.from(SPELLINGS, ([name, { usage }]) => `  ${name} ${usage}`),
    '',
    'Tab completes commands, flags and paths. Ctrl-C cancels a command. "help COMMAND" shows its flags.',
  ];
}

function renderCommand(command: CatalogEntry): string[] {
  const args = Object.values(command.args).map(({ name, required }) =>
    required ? name.toUpperCase() : `[${name.toUpperCase()}]`,
  );
  const flags = Object.values(command.flags).filter(({ hidden }) => !hidden);
  return [
    [nameOf(command), ...args, '[FLAGS]'].join(' '),
    command.summary ?? '',
    '',
    ...command.description.split('\n'),
    '',
    ...renderRows(flags.map(flagRow)),
  ];
}

const summaryRow = (command: CatalogEntry): Row => [nameOf(command), command.summary ?? ''];

function flagRow({ name, char, type, options, helpValue, summary, description }: SurfaceFlag): Row {
  const value = type === 'option' ? ` ${String(helpValue ?? options?.join('|') ?? 'VALUE')}` : '';
  return [`${char ? `-${char},` : '   '} --${name}${value}`, summary ?? description ?? ''];
}

function renderRows(rows: readonly Row[]): string[] {
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows.map(([name, text]) => `  ${name.padEnd(width)}  ${text}`);
}
