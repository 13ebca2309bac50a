/** The process of `containers agent --detach`. It waits for its flags, and then runs that command with a log file. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { setAccountFallbacks } from '../cli/input/account-variables.js';
import { execute } from '../main.js';
import { openBoundedLog } from '../runtime/bounded-log.js';
import type { parseStoredObject } from '../runtime/stored-format.js';
import type { BackgroundLink, StartReport, StartRequest } from '../services/registry/detached/agent-processes.js';

const MAX_LOG_MEBIBYTES = 5;

// The build puts these modules into a file that loads oclif, which needs the fallbacks. So they are imported later.
setAccountFallbacks();
const loading = Promise.all([
  import('../runtime/bytes.js'),
  import('../runtime/stored-format.js'),
  import('../runtime/text/credentials.js'),
]);

let reporting: Promise<void> | undefined;

/** Sends the report, and closes the channel. The command that has started the agent may have been killed. */
async function sendReport(report: StartReport): Promise<void> {
  await new Promise((resolve) => process.send?.(report, resolve));
  if (process.connected) process.disconnect?.();
}

/** Removes the state file if it still names this process. A later agent may have written its own at the same path. */
function removeOwnState(stateFile: string, parse: typeof parseStoredObject): void {
  if (!existsSync(stateFile)) return;
  const state = parse(readFileSync(stateFile, 'utf8'));
  if (state?.['pid'] === process.pid) rmSync(stateFile, { force: true });
}

async function run({ argv, stateFile, logFile }: StartRequest): Promise<void> {
  const [{ MIB }, storedFormat, { maskCredentials }] = await loading;
  const log = openBoundedLog(logFile, MAX_LOG_MEBIBYTES * MIB);
  process.on('exit', () => removeOwnState(stateFile, storedFormat.parseStoredObject));
  process.on('uncaughtExceptionMonitor', (error) => log.write(`${maskCredentials(String(error.stack))}\n`));
  const background: BackgroundLink = {
    stateFile,
    report(report): void {
      reporting ??= sendReport(report);
    },
    terminate: () => void process.kill(process.pid, 'SIGTERM'),
  };
  await execute(['containers', 'agent', ...argv], { stdout: log, stderr: log, background });
  await reporting;
  process.exit();
}

process.once('message', (request: StartRequest) => void run(request));
