/** Starts the command that the arguments name. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from '@oclif/core/command';
import { Plugin } from '@oclif/core/config';
import { handle } from '@oclif/core/handle';
import type { Options, PJSON } from '@oclif/core/interfaces';
import { run } from '@oclif/core/run';
import { replaceContext, type CommandContext } from './command-context.js';
import { rewriteLine } from './input/equivalent-lines.js';
import type { FlagDefinitions } from './input/invocation.js';
import { handleOutputErrors } from './terminal/output-errors.js';

/** These commands look up other commands in oclif's configuration. */
const COMMANDS_WITH_MANIFEST = ['help', 'znode:shell'];
const HELP_FLAGS = ['--help', '--help-all', '-h'];
const MAX_COMMAND_WORDS = 3;

interface DirectCommand {
  /** The words of the command, joined by colons. */
  readonly id: string;
  readonly file: string;
  readonly argv: readonly string[];
}

/**
 * Runs a command of the package in `root`. This replaces oclif's `execute`, which fails after ten seconds if the output
 * is still being read, as by a pager.
 */
export async function startCommand(
  root: string,
  args: readonly string[],
  context: Partial<CommandContext> = {},
): Promise<void> {
  const command = findDirectCommand(root, rewriteLine(args));
  const running = command ? startDirectly(root, command, context) : startWithAliases(root, args);
  await running.catch(handle);
}

/** Handles aliases, help, the version and unknown commands. Ordinary commands never load the table of aliases. */
async function startWithAliases(root: string, args: readonly string[]): Promise<unknown> {
  if (args.length === 1 && args[0] === '--version') return run([...args], await configureWithoutCommands(root));
  const { resolveCommandAliases } = await import('./hints/command-aliases.js');
  const { separateUsersCommand } = await import('./input/bare-command.js');
  const resolved = separateUsersCommand(resolveCommandAliases(args), (nameWords) => loadFlags(fileOf(root, nameWords)));
  const command = findDirectCommand(root, resolved);
  return command ? startDirectly(root, command) : run([...resolved], { root, userPlugins: false, devPlugins: false });
}

const isCommandWord = (word: string): boolean => /^[a-z][a-z-]*$/.test(word);

const fileOf = (root: string, nameWords: readonly string[]): string =>
  `${join(root, 'dist/commands', ...nameWords)}.js`;

// oxlint-disable-next-line typescript/no-require-imports -- The build is CommonJS, and `import()` wraps its exports.
const loadCommand = (file: string): Command.Class => (require(file) as { default: Command.Class }).default;

function loadFlags(file: string): FlagDefinitions {
  const { baseFlags, flags } = loadCommand(file);
  return { ...baseFlags, ...flags };
}

/** Returns the command that the first words name, or undefined if oclif has to handle these arguments. */
function findDirectCommand(root: string, args: readonly string[]): DirectCommand | undefined {
  const ownArgs = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  if (ownArgs.some((word) => HELP_FLAGS.includes(word))) return undefined;
  for (let count = Math.min(args.length, MAX_COMMAND_WORDS); count > 0; count -= 1) {
    const words = args.slice(0, count);
    const file = fileOf(root, words);
    if (!words.every(isCommandWord) || !existsSync(file)) continue;
    const id = words.join(':');
    return COMMANDS_WITH_MANIFEST.includes(id) ? undefined : { id, file, argv: args.slice(count) };
  }
  return undefined;
}

/**
 * Runs a command without oclif's manifest, because reading and sorting the descriptions of all commands takes longer
 * than a request to ZooKeeper. The command's configuration lists no commands, and oclif's hooks do not run.
 */
async function startDirectly(
  root: string,
  { id, file, argv }: DirectCommand,
  context: Partial<CommandContext> = {},
): Promise<void> {
  const command = loadCommand(file);
  command.id = id;
  handleOutputErrors();
  const { options } = replaceContext({ options: await configureWithoutCommands(root) }, context);
  await command.run([...argv], options);
}

async function configureWithoutCommands(root: string): Promise<Options> {
  const pjson = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as PJSON;
  delete pjson.oclif.commands;
  const plugin = new Plugin({ root, pjson, isRoot: true, ignoreManifest: true });
  await plugin.load();
  return { root, plugins: new Map([[plugin.name, plugin]]) };
}
