/**
 * Extends oclif's help with the exit codes of each command, taken from the central table. Loads only when help is
 * requested.
 */
import { stripVTControlCharacters } from 'node:util';
import type { Command } from '@oclif/core/command';
import { CommandHelp, Help } from '@oclif/core/help';
import { EXIT_CODES, type ExitCodeName } from '../exit-codes.js';
import { formatJson } from '../runtime/text/encode-text.js';
import { hasJsonFlag } from './flags/output.js';
import { topicVariableOf } from './flags/topic-variables.js';
import { contextOf } from './command-context.js';
import { unknownCommand } from './hints/unknown-command.js';

/** The exit codes of every command. */
const COMMON_EXIT_CODES: readonly ExitCodeName[] = [
  'ok',
  'failure',
  'usage',
  'engine-unavailable',
  'interrupted',
  'terminated',
];

type Row = [string, string];

const rows = (names: readonly ExitCodeName[]): Row[] =>
  names.map((name) => [`${EXIT_CODES[name].number} ${name}`, EXIT_CODES[name].meaning] satisfies Row);

const ALL_EXIT_CODES = Object.keys(EXIT_CODES) as ExitCodeName[];

class ZkdCommandHelp extends CommandHelp {
  /**
   * Restores the indent of the first row. oclif trims the list, which misaligns the first flag if it has no short form.
   */
  override renderList(...[rows, options]: Parameters<CommandHelp['renderList']>): string {
    const firstName = rows[0]?.[0] ?? '';
    const indent = /^ */.exec(firstName)?.[0] ?? '';
    return indent + super.renderList(rows, options).trimStart();
  }

  /**
   * Shows the topic-specific name of each variable, such as ZKD_LOCK_MODE. The short name, such as ZKD_MODE, would also
   * affect the commands of other topics.
   */
  protected override flags(flags: Command.Flag.Any[]): ReturnType<CommandHelp['flags']> {
    const [topic = ''] = this.command.id.split(/[: ]/);
    return super.flags(flags.map((flag) => (flag.env ? { ...flag, env: topicVariableOf(flag.env, topic) } : flag)));
  }

  protected override sections(): ReturnType<CommandHelp['sections']> {
    const { exits } = this.command as Command.Loadable & { exits?: readonly ExitCodeName[] };
    const lastSections = ['FLAGS', 'FLAG DESCRIPTIONS'];
    const sections = super.sections().sort((a, b) => lastSections.indexOf(a.header) - lastSections.indexOf(b.header));
    if (!exits) return sections;
    const names = ALL_EXIT_CODES.filter((name) => COMMON_EXIT_CODES.includes(name) || exits.includes(name));
    return [...sections, { header: 'EXIT CODES', generate: (_data, header) => [{ header, body: rows(names) }] }];
  }
}

const FIRST_COMMANDS: Row[] = [
  ['zkd cluster up', 'Start an ensemble of three members'],
  ['zkd cluster status', 'See who leads, and whether it is healthy'],
  ['zkd znode ls /', 'Look at its data'],
  ['zkd ui', 'See all of it in a browser'],
  ['zkd doctor --connect HOST:PORT', 'Check a ZooKeeper that you have'],
];

const subjectOf = (argv: readonly string[]): string => argv.filter((arg) => !arg.startsWith('-')).join(':');

export default class ZkdHelp extends Help {
  protected override CommandHelpClass = ZkdCommandHelp;
  #lines: string[] = [];

  /**
   * Returns the help of a command or a topic, or of the program if `argv` names neither. An unknown command is a
   * `usage` error.
   */
  async text(argv: string[]): Promise<string> {
    const id = subjectOf(argv);
    if (!this.isKnown(id)) throw unknownCommand(id.replaceAll(':', ' '), this.config);
    this.#lines = [];
    await super.showHelp(argv);
    return this.#lines.join('\n').trimEnd();
  }

  override async showHelp(argv: string[]): Promise<void> {
    const id = subjectOf(argv);
    // Report `zkd bogus --help` as an unknown command.
    if (!this.isKnown(id)) {
      await this.config.runHook('command_not_found', { id, argv });
      return;
    }
    const text = await this.text(argv);
    // For `zkd cluster --json`, oclif passes only the topic in `argv`, so the process's arguments are checked, too.
    const json = hasJsonFlag(argv) || hasJsonFlag(process.argv.slice(2));
    const { stdout } = contextOf(this.config);
    const output = json ? formatJson({ help: stripVTControlCharacters(text) }, 2) : `${text}\n`;
    stdout.write(`${output}\n`);
  }

  protected override log(...lines: string[]): void {
    this.#lines.push(...lines);
  }

  override formatRoot(): string {
    const [summary, ...rest] = super.formatRoot().split('\n\n');
    return [summary, this.section('TRY FIRST', FIRST_COMMANDS), ...rest].join('\n\n');
  }

  protected override async showRootHelp(): Promise<void> {
    await super.showRootHelp();
    this.log(this.section('EXIT CODES', rows(ALL_EXIT_CODES)));
  }

  private isKnown(id: string): boolean {
    if (id === '' || this.config.findCommand(id) !== undefined || this.config.findTopic(id) !== undefined) return true;
    return this.config.commandIDs.some((command) => id.startsWith(`${command}:`));
  }
}
