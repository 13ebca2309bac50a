/** The process of `containers agent --detach`. It waits for its flags, and then runs that command with a log file. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { execute } from '../main.js';
import { openBoundedLog } from '../runtime/bounded-log.js';
import { MIB } from '../runtime/bytes.js';
import { parseStoredObject } from '../runtime/stored-format.js';
import { maskCredentials } from '../runtime/text/credentials.js';
import type { BackgroundLink, StartReport, StartRequest } from '../services/registry/detached/agent-processes.js';

const MAX_LOG_BYTES = 5 * MIB;

let reporting: Promise<void> | undefined;

/** Sends the report, and closes the channel. The command that has started the agent may have been killed. */
async function sendReport(report: StartReport): Promise<void> {
  await new Promise((resolve) => process.send?.(report, resolve));
  if (process.connected) process.disconnect();
}

/** Removes the state file if it still names this process. A later agent may have written its own at the same path. */
function removeOwnState(stateFile: string): void {
  if (!existsSync(stateFile)) return;
  const state = parseStoredObject(readFileSync(stateFile, 'utf8'));
  if (state?.['pid'] === process.pid) rmSync(stateFile, { force: true });
}

async function run({ argv, stateFile, logFile }: StartRequest): Promise<void> {
  const log = openBoundedLog(logFile, MAX_LOG_BYTES);
  process.on('exit', () => removeOwnState(stateFile));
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
