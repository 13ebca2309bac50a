/** Runs short scripts next to a server. */
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import { inShellQuotes } from '../../runtime/text/encode-text.js';
import { SHELL_START_TIMEOUT_MS } from './program-shell.js';
import type { ServerAccess } from './server-access.js';
import { Unavailable } from './unavailable.js';

const TIMEOUT_SECONDS = 5;
const NO_RESPONSE = new Unavailable(`its shell did not respond within ${TIMEOUT_SECONDS}s`);

/**
 * Runs a bash script and returns its stdout, which is empty if the server has no bash. The arguments start at `$0`. A
 * script that takes too long counts as unavailable.
 */
export async function runScript(
  server: ServerAccess,
  script: string,
  args: readonly string[] = [],
): Promise<string | Unavailable> {
  const command = toScriptCommand(script, args);
  const finished = new AbortController();
  try {
    const work = runCommand(server, command, finished.signal);
    return (await waitAtMost(SHELL_START_TIMEOUT_MS + 1000 * TIMEOUT_SECONDS, work)) ?? NO_RESPONSE;
  } catch (error) {
    return new Unavailable('its shell does not start, or has exited', { cause: error });
  } finally {
    finished.abort();
  }
}

/** Returns the command that runs a bash script in an open shell. */
export function toScriptCommand(script: string, args: readonly string[]): string {
  const words = [script, ...args].map(inShellQuotes).join(' ');
  // The script must not read the shell's input, which has the next commands.
  return `timeout ${TIMEOUT_SECONDS} bash -c ${words} </dev/null`;
}

function runCommand(server: ServerAccess, command: string, signal: AbortSignal): Promise<string | Unavailable> {
  return withCleanUp(async (defer) => {
    const shell = await server.openShell({ signal, defer });
    if (shell instanceof Unavailable) return shell;
    return (await waitAtMost(1000 * TIMEOUT_SECONDS, shell.readText(command))) ?? NO_RESPONSE;
  });
}
