/** Finds and prints the help for a command, a topic or zkd itself. Loads only when help is requested. */
import { stripVTControlCharacters } from 'node:util';
import { HelpBase } from '@oclif/core/help';
import type { Command } from '@oclif/core/command';
import { formatJson } from '../runtime/text/encode-text.js';
import { contextOf } from './command-context.js';
import { hasJsonFlag } from './flags/common/output.js';
import { createCatalogue, type Catalogue } from './help/catalogue.js';
import { commandPage } from './help/command-page.js';
import { renderPage, type Page } from './help/page.js';
import { rootPage, topicPage } from './help/overview.js';
import { HELP_TOPICS } from './help/topics.js';
import { unknownCommand } from './hints/unknown-command.js';
import { asLine, loadStyle } from './terminal/style.js';
import { describeTerminal, widthOf } from './terminal/terminal.js';

/** The width of help in a pipe, and the limit in a wide terminal, where longer lines are hard to read. */
const DEFAULT_WIDTH = 80;
const MAX_WIDTH = 120;

/** Returns the arguments before `--`. The others belong to the command that zkd runs. */
const ownArguments = (argv: readonly string[]): readonly string[] =>
  argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;

/** Returns the words that name the subject. oclif passes a topic as one word with colons. */
function subjectOf(argv: readonly string[]): string[] {
  const words = ownArguments(argv)
    .filter((arg) => !arg.startsWith('-'))
    .flatMap((arg) => arg.split(':'));
  return words[0] === 'help' && words.length > 1 ? words.slice(1) : words;
}

export default class ZkdHelp extends HelpBase {
  /** Returns the help for the subject in `argv`, with colours on a terminal. An unknown subject is a `usage` error. */
  async text(argv: readonly string[]): Promise<string> {
    const page = this.#findPage(argv);
    if (!page) throw unknownCommand(subjectOf(argv).join(' '), this.config);
    const context = contextOf(this.config);
    const options = { json: hasJsonFlag(argv), noColor: argv.includes('--no-color'), quiet: false };
    const style = await loadStyle(describeTerminal({ ...context, ...options }).color.stdout);
    const terminalWidth = widthOf(context.stdout);
    const width = terminalWidth === Infinity ? DEFAULT_WIDTH : Math.min(terminalWidth, MAX_WIDTH);
    return renderPage(page, { style, width }).map(asLine).join('\n');
  }

  override async showHelp(argv: string[]): Promise<void> {
    // Report `zkd bogus --help` as an unknown command.
    if (!this.#findPage(argv)) {
      await this.config.runHook('command_not_found', { id: subjectOf(argv).join(':'), argv });
      return;
    }
    const text = await this.text(argv);
    // For `zkd cluster --json`, oclif passes only the topic in `argv`, so the process's arguments are checked, too.
    const json = hasJsonFlag(argv) || hasJsonFlag(process.argv.slice(2));
    const output = json ? formatJson({ help: stripVTControlCharacters(text) }, 2) : text;
    contextOf(this.config).stdout.write(`${output}\n`);
  }

  override showCommandHelp({ id }: Command.Loadable): Promise<void> {
    return this.showHelp([id]);
  }

  #findPage(argv: readonly string[]): Page | undefined {
    const words = subjectOf(argv);
    const catalogue = this.#catalogue();
    if (words.length === 0) return rootPage(catalogue);
    const subject = words.join(' ');
    // The words after the name of a command are its arguments.
    const command = catalogue.commands.findLast(({ name }) => `${subject} `.startsWith(`${name} `));
    if (command) return commandPage(command, catalogue, { showsAll: ownArguments(argv).includes('--help-all') });
    const topic = catalogue.topics.find(({ name }) => name === subject);
    if (topic) return topicPage(topic, catalogue);
    return HELP_TOPICS.find(({ name }) => name === subject)?.page(catalogue);
  }

  #catalogue(): Catalogue {
    const { commands, topics } = this.config;
    return createCatalogue({ commands, topics });
  }
}
