// What the commands of this folder share: their arguments, their errors and their exit codes.
import { parseArgs } from 'node:util';
import { BAD_ARGUMENTS, messageOf, SetupError } from '../setup/output.js';
import { Runner, stopProgramsOnSignal } from '../setup/steps.js';

/**
 * Runs a command. The output of its programs is shown only if it fails.
 * @param {{ name: string, help: string, options: object, argumentCount: number }} definition
 * @param {(runner: Runner, flags: any, args: string[]) => Promise<void>} work
 */
export async function runCommand({ name, help, options, argumentCount }, work) {
  stopProgramsOnSignal();
  const runner = new Runner();
  try {
    const { values, positionals } = readArguments(options);
    if (values.help) return console.log(help);
    if (positionals.length !== argumentCount) throw new SetupError(BAD_ARGUMENTS, `wrong arguments\n\n${help}`);
    await work(runner, values, positionals);
  } catch (error) {
    // A SetupError explains itself. For other errors, the reason is in the log.
    if (!(error instanceof SetupError)) process.stderr.write(runner.readLog());
    console.error(`${name}: ${messageOf(error)}`);
    process.exitCode = error instanceof SetupError ? error.exitCode : 1;
  }
}

/** @param {object} options */
function readArguments(options) {
  try {
    return parseArgs({ options: { ...options, help: { type: 'boolean', short: 'h' } }, allowPositionals: true });
  } catch (error) {
    throw new SetupError(BAD_ARGUMENTS, messageOf(error));
  }
}
