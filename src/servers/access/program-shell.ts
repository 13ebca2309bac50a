/** Opens a shell through a program of this machine, such as ssh or kubectl. */
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { ChildSocket, type ChildExit } from '../../runtime/process/child-socket.js';
import type { GuardedProcess } from '../../runtime/process/guarded-process.js';
import { summarizeErrorOutput } from '../../runtime/text/error-output.js';
import { shellStartLimitOf, type AccessOptions } from './access-options.js';
import { Shell, type Scope, type ShellProcess } from './shell.js';
import { Unavailable } from './unavailable.js';

const FIRST_COMMAND = 'export LC_ALL=C';
const HAS_TERMINAL = new Unavailable('its shell has a terminal, which would alter the data', {
  fix: 'Remove -t from the command of --exec-via. If another program starts ssh, pass -T to ssh',
});

export interface ShellProgram {
  /** The program, which runs `sh` with its own stdin and stdout. */
  readonly program: GuardedProcess;
  /** Names the shell in errors. */
  readonly description: string;
  readonly options: AccessOptions;
  /** How long the login may take, if the usual limit does not apply. */
  readonly limitMs?: number;
  /** Explains why the shell has not started. `exit` is undefined if the program has not responded in time. */
  explainFailure(exit: ChildExit | undefined): Unavailable;
}

/** Returns the shell after it has run a first command, so that a failed login makes it unavailable. */
export async function openProgramShell(request: ShellProgram, scope: Scope): Promise<Shell | Unavailable> {
  const { program, description, options, limitMs = shellStartLimitOf(options) } = request;
  let exit: ChildExit | undefined;
  const socket = new ChildSocket(program.child, (result) => {
    exit = result;
    return undefined;
  });
  const shellProcess: ShellProcess = {
    description,
    options,
    stdout: socket,
    readErrorOutput: () => summarizeErrorOutput(socket.stderr),
    write: (bytes) => new Promise((resolve) => socket.write(bytes, () => resolve())),
    close: () => void program.stop(),
  };
  const shell = new Shell(shellProcess, scope);
  try {
    const result = await waitAtMost(limitMs, runFirstCommand(shell));
    if (result !== undefined) return result;
  } catch (error) {
    scope.signal.throwIfAborted();
    logIgnoredError('The exit of the program explains why the shell has not started', error);
  }
  const failure = request.explainFailure(exit);
  // A login that waits for the user has printed its instruction.
  const output = exit ? undefined : summarizeErrorOutput(socket.stderr);
  await program.stop();
  return output === undefined ? failure : new Unavailable(`${failure.reason}, and printed: ${output}`, failure);
}

/** Returns the shell unless it has a terminal. This also discards what a login script has printed. */
async function runFirstCommand(shell: Shell): Promise<Shell | Unavailable> {
  let output = '';
  for await (const chunk of shell.run(FIRST_COMMAND)) {
    output += Buffer.from(chunk).toString();
    // Only a terminal echoes a command. Its prompt follows the end marker, so the output may never seem to end.
    if (output.includes(FIRST_COMMAND)) return HAS_TERMINAL;
  }
  return shell;
}
