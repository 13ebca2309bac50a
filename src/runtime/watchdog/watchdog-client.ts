/** Starts the watchdog process of src/helpers/watchdog.ts and exchanges messages with it. */
import { spawn } from 'node:child_process';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { ZkdError } from '../../errors.js';
import { getExtraStdio } from '../process/extra-stdio.js';
import { withoutPreloads } from '../process/node-options.js';
import { MARK_VARIABLE } from '../process/process-info.js';
import { INDEPENDENT_MARK, type TreeFindings } from '../process/process-tree.js';
import { findWorkingFolder, START_FOLDER_VARIABLE } from '../process/working-folder.js';
import { waitForExitReason } from './watchdog-exit.js';
import type { WatchdogMessage, WatchdogReport } from './watchdog-messages.js';
import { ignoreError } from '../ignore-error.js';

const PROGRAM = fileURLToPath(new URL('../../helpers/watchdog.js', import.meta.url));

type FindingsListener = (findings: TreeFindings) => void;

export interface Watchdog {
  /** Resolves when the watchdog asks the guarded work to stop. */
  readonly ending: Promise<void>;
  /** Resolves when the watchdog has exited or could not be started. Guarded work must not continue without it. */
  readonly gone: Promise<void>;
  send(message: WatchdogMessage): void;
  /** Sets the listener for the watchdog's findings about the process tree. It replaces an earlier listener. */
  onFindings(listener: FindingsListener): void;
  /** Tells the watchdog to exit. The watchdog first stops any work that it still guards. */
  close(): void;
}

/** The variables with the folders of the engine's contexts and keys. */
const FOLDER_VARIABLES = ['DOCKER_CONFIG', 'DOCKER_CERT_PATH'];

/** The watchdog's stderr is a pipe that a paused zkd does not read, so a debug log could block the watchdog. */
const WITHOUT_DEBUG_LOGS: NodeJS.ProcessEnv = { ZKD_DEBUG: undefined, NODE_DEBUG: undefined };

/** Returns these variables with absolute paths, and the working folder, because the watchdog runs in another one. */
function resolveFolders(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const folders: NodeJS.ProcessEnv = { [START_FOLDER_VARIABLE]: findWorkingFolder() };
  for (const name of FOLDER_VARIABLES) {
    const folder = env[name];
    if (folder) folders[name] = resolve(folder);
  }
  return folders;
}

/**
 * Starts a watchdog process that outlives this one. The watchdog has its own process session, so that it survives when
 * the processes of a terminal or job are killed. It is marked as belonging to no process tree, so that no other
 * watchdog kills it. `warn` is called if it exits before it is closed.
 */
export function startWatchdog(env: NodeJS.ProcessEnv, warn: (text: string) => void): Watchdog {
  const child = spawn(process.execPath, [PROGRAM], {
    stdio: ['pipe', 'pipe', 'pipe', ...getExtraStdio()],
    env: { ...withoutPreloads(env), ...resolveFolders(env), ...WITHOUT_DEBUG_LOGS, [MARK_VARIABLE]: INDEPENDENT_MARK },
    cwd: '/',
    detached: true,
  });
  const { stdin, stdout, stderr } = child;
  let isClosed = false;
  const gone = waitForExitReason(child).then((reason) => {
    if (!isClosed) warn(`The watchdog, which stops the command if zkd is killed, is not running: ${reason}`);
  });
  if (!stdin || !stdout || !stderr) throw new ZkdError('failure', 'The watchdog has no pipes');
  let onFindings: FindingsListener | undefined;
  const ending = new Promise<void>((resolve) => {
    createInterface({ input: stdout }).on('line', (line) => {
      const report = parseReport(line);
      if (report?.kind === 'ending') resolve();
      if (report?.kind === 'findings') onFindings?.(report.findings);
    });
  });
  stdin.on('error', ignoreError('The exit of the watchdog is reported separately'));
  child.unref();
  for (const pipe of [stdin, stdout, stderr]) (pipe as typeof stdin & { unref(): void }).unref();
  return {
    ending,
    gone,
    send: (message) => void stdin.write(`${JSON.stringify(message)}\n`),
    onFindings(listener) {
      onFindings = listener;
    },
    close() {
      isClosed = true;
      stdin.end();
    },
  };
}

/** Parses a line from the watchdog. Returns undefined for an incomplete line, which a killed watchdog can leave. */
function parseReport(line: string): WatchdogReport | undefined {
  try {
    return JSON.parse(line) as WatchdogReport;
  } catch {
    return undefined;
  }
}
