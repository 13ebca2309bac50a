/** The state files and logs of a user's detached agents. */
import { readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { hasSystemCode, messageOf, ZkdError } from '../../../errors.js';
import { digest } from '../../../runtime/digest.js';
import { withFileLock } from '../../../runtime/file-lock.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { ProcessIdentity } from '../../../runtime/process/process-info.js';
import type { ProcessSpace } from '../../../runtime/process/process-space.js';
import { replaceFile } from '../../../runtime/replace-file.js';
import { newerFormatError, parseStoredObject } from '../../../runtime/stored-format.js';
import { describeWriteError, userFile } from '../../../runtime/user-file.js';
import type { ServerAddress } from '../../../zookeeper/index.js';
import type { AgentProcesses } from './agent-processes.js';
import type { AgentScope } from './scope.js';

const VERSION = 2;
const LOG_RETENTION_MS = 7 * 24 * 3600 * 1000;
const LOG_SUFFIX = /\.log(\.1)?$/;

interface AgentState extends ProcessIdentity, ProcessSpace {
  readonly status: 'starting' | 'leading' | 'standing-by';
  readonly scope: AgentScope;
  /** Whether a command has started the agent by itself, and not the user with `--detach`. */
  readonly isAutomatic?: boolean;
  readonly ensembleId?: string;
  /** The servers at the start. Only they identify a stopped ensemble that is selected by its addresses. */
  readonly servers: readonly ServerAddress[];
  /** A digest of each flag's value. */
  readonly flags: Readonly<Record<string, string>>;
}

interface AgentFiles {
  readonly stateFile: string;
  readonly logFile: string;
}

export type DetachedAgent = AgentState & AgentFiles;

const filesOf = (stateFile: string): AgentFiles => ({ stateFile, logFile: stateFile.replace(/json$/, 'log') });

const ignoreMissing = ignoreError('No agent has this file', {
  only: (error) => hasSystemCode(error, 'ENOENT', 'ENOTDIR'),
});

function toWriteError(error: unknown): ZkdError {
  return new ZkdError('failure', `Cannot write the state of the agent: ${describeWriteError('state', error)}`, {
    cause: error,
    suggestions: ['Set XDG_STATE_HOME to a folder that you can write to'],
  });
}

function toReadError(folder: string, error: unknown): ZkdError {
  const problem = hasSystemCode(error, 'EACCES', 'EPERM') ? 'permission denied' : messageOf(error);
  return new ZkdError('failure', `Cannot read the state of the agents in "${folder}": ${problem}`, {
    cause: error,
    suggestions: ['Change the permissions of that folder, or set XDG_STATE_HOME to a folder that you can write to'],
  });
}

export class AgentStore {
  readonly processes: AgentProcesses;
  readonly #folder: string;

  constructor(env: NodeJS.ProcessEnv, processes: AgentProcesses) {
    this.processes = processes;
    this.#folder = userFile('state', env, 'agents');
  }

  /**
   * Returns the files for a new agent. Several machines may share a home folder, and an automatic agent runs until the
   * user's has started.
   */
  filesFor({ scope, isAutomatic }: Pick<AgentState, 'scope' | 'isAutomatic'>): AgentFiles {
    const { host, namespace } = this.processes.space;
    const key = digest([scope, host, namespace, ...(isAutomatic ? ['automatic'] : [])]);
    return filesOf(join(this.#folder, `${scope.cluster ?? 'agent'}-${key}.json`));
  }

  /** Returns the agents that are running on this machine. */
  async listRunning(): Promise<DetachedAgent[]> {
    const agents = await this.#list();
    return agents.filter((agent) => this.#isRunning(agent));
  }

  /** Checks the process that a lease names. One in another PID namespace cannot be checked, and counts as running. */
  mayBeRunning(holder: ProcessIdentity & { readonly namespace?: unknown }): boolean {
    const isElsewhere = holder.namespace !== undefined && holder.namespace !== this.processes.space.namespace;
    return isElsewhere || this.processes.isRunning(holder);
  }

  /** Reads a state file. Returns undefined if it is missing or damaged. */
  async read(stateFile: string): Promise<DetachedAgent | undefined> {
    const text = await readFile(stateFile, 'utf8').catch(ignoreMissing);
    const stored = parseStoredObject(text ?? '') ?? {};
    const error = newerFormatError(`"${stateFile}"`, { version: stored['version'], known: VERSION });
    if (error) throw error;
    const state = stored as Partial<AgentState>;
    if (!Number.isInteger(state.pid) || !state.scope?.engine || !state.flags) return undefined;
    return { ...(state as AgentState), ...filesOf(stateFile) };
  }

  /** Writes a state file. Once an agent has its request, only the agent itself may do so. */
  async write({ stateFile, logFile: _logFile, ...state }: DetachedAgent): Promise<void> {
    const options = { temporaryPathOf: (target: string): string => `${target}.part`, toWriteError };
    await replaceFile(stateFile, options, (write) => write(`${JSON.stringify({ version: VERSION, ...state })}\n`));
  }

  /** Runs short work while no other command can add an agent. */
  withLock<T>(work: () => Promise<T>): Promise<T> {
    return withFileLock(join(this.#folder, 'lock'), toWriteError, work);
  }

  /** Removes the states of killed agents, and the old logs of agents that have ended. Requires the lock. */
  async removeLeftovers(): Promise<void> {
    const { host, namespace } = this.processes.space;
    for (const agent of await this.#list()) {
      const isLocal = agent.host === host && agent.namespace === namespace;
      if (isLocal && !this.#isRunning(agent)) await rm(agent.stateFile, { force: true });
    }
    const files = await this.#listFiles();
    const unusedLogs = files.filter((file) => !files.includes(file.replace(LOG_SUFFIX, '.json')));
    for (const file of unusedLogs) {
      const stats = await stat(file).catch(ignoreMissing);
      if (stats && Date.now() - stats.mtimeMs > LOG_RETENTION_MS) await rm(file, { force: true });
    }
  }

  /** Checks the process. The host name is not compared, because that of a laptop changes with its network. */
  #isRunning(agent: DetachedAgent): boolean {
    const { boot, namespace } = this.processes.space;
    return agent.boot === boot && agent.namespace === namespace && this.processes.isRunning(agent);
  }

  async #list(): Promise<DetachedAgent[]> {
    const stateFiles = (await this.#listFiles()).filter((file) => file.endsWith('.json'));
    const agents = await Promise.all(stateFiles.map((file) => this.read(file)));
    return agents.filter((agent) => agent !== undefined);
  }

  async #listFiles(): Promise<string[]> {
    const names = await readdir(this.#folder)
      .catch(ignoreMissing)
      .catch((error: unknown) => Promise.reject(toReadError(this.#folder, error)));
    return (names ?? []).map((name) => join(this.#folder, name));
  }
}
