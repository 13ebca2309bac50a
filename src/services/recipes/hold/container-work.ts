/** Runs a container while a lock is held, so that containers can fail over between engines. */
import { isUp, type ContainerDetails, type Engine, type EngineEvent } from '../../../engine/index.js';
import { hasCode, messageOf, ZkdError } from '../../../errors.js';
import { listContainerProcesses, killContainerProcesses } from '../../../runtime/process/container-processes.js';
import { isShutdownSignal } from '../../../runtime/process/forward-signals.js';
import type { ProcessTree } from '../../../runtime/process/process-tree.js';
import { createTermName, findAbandoned, hasRunEnded, recordTerm, type ElectionContext } from './term-record.js';
import type { ChildExit } from '../../../runtime/process/run-child.js';
import type { WatchedTarget } from '../../../runtime/watchdog/watchdog-messages.js';
import { waitAtMost } from '../../../runtime/async/wait-at-most.js';
import { waitForContainerExit, waitForExitCode } from '../../registry/index.js';
import type { GuardedWork, StartedWork } from './guarded-work.js';
import { pause } from '../../../runtime/async/pause.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { waitUntil } from '../../../runtime/async/retry-until.js';

/** How long to wait for the engine to kill a container, or to remove the volume that records a leader's term. */
const ENGINE_WAIT_MS = 500;
const POLL_INTERVAL_MS = 500;
/** How long to wait so that a request to the engine has been sent, although it may not have been answered. */
const SEND_REQUEST_MS = 50;
/** An engine that takes longer than this to respond is considered down. */
const ENGINE_DOWN_TIMEOUT_MS = 10_000;
/** The exit code to report if the real one is unknown. Docker uses it for containers that exit while Docker is down. */
const UNKNOWN_EXIT_CODE = 255;

interface StopWaitOptions extends Pick<ContainerRequest, 'warn'> {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export interface ContainerRequest {
  readonly engine: Engine;
  readonly container: ContainerDetails;
  /** How the watchdog connects to the engine. */
  readonly engineOptions: (WatchedTarget & { readonly kind: 'container' })['engine'];
  /** The processes that were started under the same lock. They are killed with the container. */
  readonly tree: ProcessTree;
  readonly warn: (text: string) => void;
  /** Starts the container in place of the engine. */
  readonly start?: () => Promise<void>;
}

/**
 * Returns the container that the leader is to run. Rejects with `not-found` if it does not exist, and with `refused` if
 * the engine would restart it on its own.
 */
export async function checkLeaderContainer(engine: Engine, name: string): Promise<ContainerDetails> {
  const container = await engine.findContainer(name);
  if (!container) {
    throw new ZkdError('not-found', `Container "${name}" does not exist`, {
      details: { reason: 'no-such-container', container: name },
    });
  }
  if (container.restartPolicy !== 'no' && container.restartPolicy !== '') {
    throw new ZkdError(
      'refused',
      `Container "${name}" has the restart policy ${container.restartPolicy}: the engine would start it even if this candidate is not the leader`,
      {
        suggestions: [cmd`docker update --restart no ${name}`],
        details: { container: name, restartPolicy: container.restartPolicy },
      },
    );
  }
  return container;
}

/**
 * Waits until the container is not running. Waiting helps in two cases: the watchdog of another zkd process may be
 * about to stop the container, or the session of a killed zkd may expire, after which its container can be killed.
 * Rejects with `conflict` after `timeoutMs`.
 */
export async function awaitNotRunning(
  election: ElectionContext,
  name: string,
  { timeoutMs, signal, warn }: StopWaitOptions,
): Promise<void> {
  const hasStopped = async (): Promise<boolean> => {
    await killAbandoned(election, warn);
    const container = await election.engine.findContainer(election.container);
    return !container || !isUp(container);
  };
  if (await waitUntil(hasStopped, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal })) return;
  throw new ZkdError('conflict', `Container "${name}" is running, but this candidate is not the leader`, {
    suggestions: [cmd`docker stop ${name}`],
    details: { reason: 'running', container: name },
  });
}

/** Kills the containers that earlier leaders have left running. Rejects if one of them cannot be killed. */
async function killAbandoned(election: ElectionContext, warn: ContainerRequest['warn']): Promise<void> {
  const { engine, path } = election;
  // Terms are recorded in volumes, to which an engine may deny access. zkd warns about that when it records this term.
  const abandoned = await findAbandoned(election).catch(
    ignoreError('The election works without the records of earlier terms', { fallback: [] }),
  );
  for (const { id, name } of abandoned) {
    warn(`Killing container "${name}": an earlier leader of "${path}" left it running`);
    await engine.killContainer(id, 'KILL').catch(async (error: unknown) => {
      const current = await engine.findContainer(id);
      if (current && isUp(current)) throw error;
    });
  }
}

export function createContainerWork(request: ContainerRequest): GuardedWork {
  const { engine, container, engineOptions, tree, warn, start } = request;
  const term = createTermName();
  let isRecorded = false;
  return {
    target: { kind: 'container', id: container.id, term, engine: engineOptions, mark: tree.mark },
    tree,
    async prepare(session, acquired) {
      const election = { engine, session: async () => session, path: acquired.path, container: container.id };
      await killAbandoned(election, warn);
      try {
        await recordTerm(election, term, acquired);
        isRecorded = true;
      } catch (error) {
        warn(
          `Cannot record this leadership term, so the next leader cannot stop "${container.name}" if zkd and its watchdog are both killed: ${messageOf(error)}`,
        );
      }
    },
    async cleanUp() {
      const remove = async (): Promise<void> => {
        const current = await engine.findContainer(container.id);
        if (isRecorded && !(current && isUp(current))) await engine.removeVolume(term);
      };
      await waitAtMost(ENGINE_WAIT_MS, remove().catch(ignoreError('The next leader removes the record of this term')));
    },
    start: () =>
      startContainerWork({ engine, id: container.id, tree, term, start }).catch((error: unknown) => {
        if (!hasCode(error, 'engine-unavailable')) throw error;
        // This ends the leadership term. The next term waits for the engine.
        return failedToStart(126, messageOf(error));
      }),
  };
}

interface ContainerRun extends Pick<ContainerRequest, 'engine' | 'tree' | 'start'> {
  readonly id: string;
  /** The record of the leader's term, if other candidates may start the same container. */
  readonly term?: string;
  /** When the container was created, if it has never run. Its exit is then noticed however soon it comes. */
  readonly createdAt?: string;
  /** Called when the kernel kills a process of the container for a lack of memory. */
  readonly onOutOfMemory?: () => void;
}

/** Starts a container, and returns its handle. If that fails, the container is not left running. */
export async function startContainerWork(run: ContainerRun): Promise<StartedWork> {
  const { engine, id, createdAt, start } = run;
  const finished = new AbortController();
  // Subscribe to events first, because a container with --rm is removed before its exit code can be queried.
  const events = engine.events({ labels: {}, signal: finished.signal, since: createdAt });
  try {
    await (start ? start() : engine.startContainer(id));
  } catch (error) {
    finished.abort();
    // The container may have started even though the response was lost.
    await killContainer(engine, id);
    throw error;
  }
  return trackContainer(run, waitForExitCode(reportOutOfMemory(events, run), id), finished);
}

async function* reportOutOfMemory(events: AsyncIterable<EngineEvent>, run: ContainerRun): AsyncIterable<EngineEvent> {
  for await (const event of events) {
    if (event.action === 'oom' && event.id === run.id) run.onOutOfMemory?.();
    yield event;
  }
}

/** Returns work that has already failed. */
export const failedToStart = (exitCode: number, startError: string): StartedWork => ({
  pid: undefined,
  end: Promise.resolve({ exitCode, startError }),
  signal: () => true,
  kill: () => Promise.resolve(),
  otherUserProcesses: () => [],
  leavesProcesses: () => false,
});

/**
 * Returns the handle of a running container. `reportedExitCode` resolves with the exit code from the engine's events,
 * or with undefined if the event stream ends first.
 */
function trackContainer(
  { engine, id, tree, term }: ContainerRun,
  reportedExitCode: Promise<number | undefined>,
  finished: AbortController,
): StartedWork {
  const isLocal = listContainerProcesses(id).length > 0;
  const waitForExit = async (): Promise<ChildExit> => {
    const sources = [readExitCode(engine, id, reportedExitCode, finished.signal)];
    if (isLocal) sources.push(waitForProcessesToExit(engine, id, finished.signal));
    const exitCode = await Promise.race(sources);
    finished.abort();
    return { exitCode: exitCode ?? UNKNOWN_EXIT_CODE, startError: null };
  };
  let hasExited = false;
  void reportedExitCode.then((exitCode) => {
    hasExited = exitCode !== undefined;
  }, ignoreError('The records of the terms also show whether the run is over'));
  const isOver = async (): Promise<boolean> => {
    const isRecordedAsOver = !hasExited && term !== undefined && (await isRunOver(engine, id, term));
    // After a pause of this process, the event of the exit is read during that query.
    return isRecordedAsOver || hasExited;
  };
  const sendSignal = async (name: NodeJS.Signals): Promise<void> => {
    if (await isOver()) return;
    await (isShutdownSignal(name) ? engine.stopContainer(id) : engine.killContainer(id, name.slice(3)));
  };
  return {
    pid: undefined,
    end: waitForExit(),
    // The engine stops the container with the container's own stop signal and timeout; the lock stays held meanwhile.
    // If the lock is lost, the watchdog kills the container sooner.
    signal(name) {
      sendSignal(name).catch(ignoreError('The end of the container is awaited separately'));
      return true;
    },
    async kill() {
      if (await isOver()) tree.kill();
      else await killLeaderWork(engine, id, tree);
    },
    otherUserProcesses: () => [],
    leavesProcesses: () => false,
  };
}

/** Waits until the engine reports that the container has exited, and returns its exit code if that is known. */
async function readExitCode(
  engine: Engine,
  id: string,
  reportedExitCode: Promise<number | undefined>,
  signal: AbortSignal,
): Promise<number | null | undefined> {
  const exitCode = await reportedExitCode.catch(ignoreError('The exit code can also be read from the container'));
  if (exitCode !== undefined) return exitCode;
  await waitForContainerExit(engine, id, signal);
  if (signal.aborted) return undefined;
  const container = await engine.findContainer(id).catch(ignoreError('The exit code is reported as unknown'));
  return container?.exitCode;
}

/**
 * Waits until the container's processes on this machine have exited. Returns the exit code as soon as the engine has
 * recorded it, or undefined if the engine is down.
 */
async function waitForProcessesToExit(engine: Engine, id: string, signal: AbortSignal): Promise<number | undefined> {
  while (!signal.aborted) {
    if (listContainerProcesses(id).length === 0) {
      const request = engine.findContainer(id).then((found) => ({ exitCode: found?.exitCode }));
      const response = await waitAtMost(ENGINE_DOWN_TIMEOUT_MS, request).catch(
        ignoreError('The exit code is reported as unknown'),
      );
      if (!response) return undefined;
      if (response.exitCode != null) return response.exitCode;
    }
    await pause(POLL_INTERVAL_MS, signal);
  }
  return undefined;
}

/**
 * Whether a term must leave its container alone, because the run that it started is over. False if the engine does not
 * show that in time: it is better to stop the next leader's container than to let two leaders run.
 */
export async function isRunOver(
  engine: Engine,
  id: string,
  term: string,
  timeoutMs = ENGINE_WAIT_MS,
): Promise<boolean> {
  const hasEnded = hasRunEnded(engine, id, term).catch(ignoreError('The container counts as that of this term'));
  return (await waitAtMost(timeoutMs, hasEnded)) === true;
}

/** Kills the leader's container and the processes that were started under the same lock. */
export async function killLeaderWork(engine: Engine, id: string, tree: ProcessTree): Promise<void> {
  const containerKill = killContainer(engine, id);
  // Listing processes blocks this thread, so the request to the engine has to be sent first.
  await waitAtMost(SEND_REQUEST_MS, containerKill);
  tree.kill();
  await containerKill;
}

/** Kills a container through its engine. If the engine does not respond in time, kills its processes directly. */
async function killContainer(engine: Engine, id: string): Promise<void> {
  const kill = engine.killContainer(id, 'KILL').catch(ignoreError('zkd also kills the processes of a local container'));
  await waitAtMost(ENGINE_WAIT_MS, kill);
  if (listContainerProcesses(id).length > 0) killContainerProcesses(id);
}
