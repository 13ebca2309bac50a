/** Reports an unknown command and suggests the right one. It never prompts, and never runs a suggestion. */
import type { Hook } from '@oclif/core/hooks';
import { formatFailure, toFailure, type Failure } from '../cli/failure.js';
import { hasJsonFlag } from '../cli/flags/common/output.js';
import { contextOf } from '../cli/command-context.js';
import { unknownCommand } from '../cli/hints/unknown-command.js';
import { loadStyle } from '../cli/terminal/style.js';
import { describeTerminal, widthOf } from '../cli/terminal/terminal.js';
import { formatJson } from '../runtime/text/encode-text.js';
import { isSameFile } from '../cli/terminal/same-file.js';

interface UnknownCommand {
  readonly error: Failure;
}

const hook: Hook.CommandNotFound = async function ({ id, argv = [], config }) {
  // If a command takes no arguments, oclif treats an extra word as part of the command's name. Run the real command, so
  // that it reports the unexpected argument.
  const known = config.commands.find((command) => id.startsWith(`${command.id}:`))?.id;
  if (known) {
    // oclif has split the words at their colons, so the later parts may be a user and a password.
    const [firstWord = ''] = id.slice(known.length + 1).split(':');
    return config.runCommand(known, [firstWord, ...argv]);
  }
  const { env, stdin, stdout, stderr } = contextOf(config);
  const input = id.replaceAll(':', ' ');
  const error = unknownCommand(input, config);
  const words = input.startsWith('-') ? [input, ...argv] : argv;
  const json = hasJsonFlag(words);
  const unrendered = toFailure(error, input, []);
  const failure: Failure = { ...unrendered, suggestions: unrendered.suggestions.map(String) };
  if (json) {
    const document: UnknownCommand = { error: failure };
    stdout.write(`${formatJson(document, 2)}\n`);
  }
  if (!json || !isSameFile(stdout, stderr)) {
    const { color } = describeTerminal({
      env,
      stdin,
      stdout,
      stderr,
      json,
      noColor: words.includes('--no-color'),
      quiet: false,
    });
    stderr.write(`${formatFailure(failure, '', await loadStyle(color.stderr), widthOf(stderr))}\n`);
  }
  process.exitCode = failure.exitCode;
  return undefined;
};

export default hook;
