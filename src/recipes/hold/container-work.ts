/** Runs a container while a lock is held, so that containers can fail over between engines. */
import { isUp, type ContainerDetails, type Engine } from '../../engine/index.js';
import { hasCode, messageOf, ZkdError } from '../../errors.js';
import { listContainerProcesses, killContainerProcesses } from '../../runtime/process/container-processes.js';
import { isShutdownSignal } from '../../runtime/process/forward-signals.js';
import type { ProcessTree } from '../../runtime/process/process-tree.js';
import { findAbandoned, recordTerm, type Election } from './term-record.js';
import type { ChildExit } from '../../runtime/process/run-child.js';
import type { WatchedTarget } from '../../runtime/watchdog/watchdog-messages.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import { waitForContainerExit, waitForExitCode } from '../../registry/index.js';
import type { GuardedWork, StartedWork } from './guarded-work.js';
import { pause } from '../../runtime/async/pause.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { waitUntil } from '../../runtime/async/retry-until.js';

/** How long to wait for the engine to kill a container or to remove the record of a term. */
const PATIENCE_MS = 500;
const BETWEEN_LOOKS_MS = 500;
/** The time that is enough to send a request to the engine. */
const REQUEST_MS = 50;
/** An engine that takes longer than this to respond is considered down. */
const ENGINE_MS = 10_000;
/** The exit code to report if the real one is unknown. Docker uses it for containers that exited while it was down. */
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
}

/**
 * Returns the container that the leader is to run. Rejects with `not-found` if it does not exist, and with `refused` if
 * the engine would restart it on its own.
 */
export async function checkLedContainer(engine: Engine, name: string): Promise<ContainerDetails> {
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
 * Waits until the container is not running: the watchdog of another process may be about to stop it, or the session of
 * a killed zkd may expire. Rejects with `conflict` after `timeoutMs`.
 */
export async function awaitNotRunning(
  election: Election,
  name: string,
  { timeoutMs, signal, warn }: StopWaitOptions,
): Promise<void> {
  const hasStopped = async (): Promise<boolean> => {
    await endAbandoned(election, warn);
    const container = await election.engine.findContainer(election.container);
    return !container || !isUp(container);
  };
  if (await waitUntil(hasStopped, { timeoutMs, intervalMs: BETWEEN_LOOKS_MS, signal })) return;
  throw new ZkdError('conflict', `Container "${name}" is running, but this candidate is not the leader`, {
    suggestions: [cmd`docker stop ${name}`],
    details: { reason: 'running', container: name },
  });
}

/** Kills the containers that earlier leaders have left running. Rejects if one of them cannot be killed. */
async function endAbandoned(election: Election, warn: ContainerRequest['warn']): Promise<void> {
  const { engine, path } = election;
  // An engine may deny access to volumes. zkd warns about that later, when it cannot record this term.
  const abandoned = await findAbandoned(election).catch(
    ignoreError('The election works without the records of earlier terms', { fallback: [] }),
  );
  for (const { id, name } of abandoned) {
    warn(`Killing container "${name}": an earlier leader of "${path}" left it running`);
    await engine.killContainer(id, 'KILL').catch(async (error: unknown) => {
      const still = await engine.findContainer(id);
      if (still && isUp(still)) throw error;
    });
  }
}

export function containerWork(request: ContainerRequest): GuardedWork {
  const { engine, container, engineOptions, tree, warn } = request;
  let record: string | undefined;
  return {
    target: { kind: 'container', id: container.id, engine: engineOptions, mark: tree.mark },
    tree,
    async prepare(session, acquired) {
      const election = { engine, session: async () => session, path: acquired.path, container: container.id };
      await endAbandoned(election, warn);
      try {
        record = await recordTerm(election, acquired);
      } catch (error) {
        warn(
          `Cannot record this term, so the next leader cannot stop "${container.name}" if zkd and its watchdog are both killed: ${messageOf(error)}`,
        );
      }
    },
    async cleanUp() {
      const remove = async (): Promise<void> => {
        const led = await engine.findContainer(container.id);
        if (record && !(led && isUp(led))) await engine.removeVolume(record);
      };
      await waitAtMost(PATIENCE_MS, remove().catch(ignoreError('The next leader removes the record of this term')));
    },
    async start() {
      const over = new AbortController();
      // Subscribe before the start, because a container with --rm is removed before its exit code can be queried.
      const events = engine.events({ labels: {}, signal: over.signal });
      try {
        await engine.startContainer(container.id);
      } catch (error) {
        over.abort();
        // The container may have started even though the response was lost.
        await endContainer(engine, container.id);
        if (!hasCode(error, 'engine-unavailable')) throw error;
        return neverStarted(messageOf(error));
      }
      return startedContainer(request, waitForExitCode(events, container.id), over);
    },
  };
}

/** Returns work that has already failed, which ends this term. The next term waits until the engine is available. */
const neverStarted = (startError: string): StartedWork => ({
  pid: undefined,
  end: Promise.resolve({ exitCode: 126, startError }),
  signal: () => true,
  kill: () => Promise.resolve(),
  foreign: () => [],
  leavesProcesses: () => false,
});

/**
 * Returns the handle of a running container. `reported` resolves with the exit code from the engine's events, or with
 * undefined if the event stream ends first.
 */
function startedContainer(
  { engine, container, tree }: ContainerRequest,
  reported: Promise<number | undefined>,
  over: AbortController,
): StartedWork {
  const { id } = container;
  const isHere = listContainerProcesses(id).length > 0;
  const ended = async (): Promise<ChildExit> => {
    const sources = [readExitCode(engine, id, reported, over.signal)];
    if (isHere) sources.push(processesEnd(engine, id, over.signal));
    const exitCode = await Promise.race(sources);
    over.abort();
    return { exitCode: exitCode ?? UNKNOWN_EXIT_CODE, startError: null };
  };
  return {
    pid: undefined,
    end: ended(),
    // The engine stops the container with the container's own stop signal and timeout; the lock stays held meanwhile.
    // If the lock is lost, the watchdog kills the container sooner.
    signal(name) {
      const request = isShutdownSignal(name) ? engine.stopContainer(id) : engine.killContainer(id, name.slice(3));
      request.catch(ignoreError('The container may have stopped already'));
      return true;
    },
    kill: () => endLed(engine, id, tree),
    foreign: () => [],
    leavesProcesses: () => false,
  };
}

/** Waits until the engine reports that the container has exited, and returns its exit code if that is known. */
async function readExitCode(
  engine: Engine,
  id: string,
  reported: Promise<number | undefined>,
  signal: AbortSignal,
): Promise<number | null | undefined> {
  const exitCode = await reported.catch(ignoreError('The exit code can also be read from the container'));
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
async function processesEnd(engine: Engine, id: string, signal: AbortSignal): Promise<number | undefined> {
  while (!signal.aborted) {
    if (listContainerProcesses(id).length === 0) {
      const request = engine.findContainer(id).then((found) => ({ exitCode: found?.exitCode }));
      const answer = await waitAtMost(ENGINE_MS, request).catch(ignoreError('The exit code is reported as unknown'));
      if (!answer) return undefined;
      if (answer.exitCode != null) return answer.exitCode;
    }
    await pause(BETWEEN_LOOKS_MS, signal);
  }
  return undefined;
}

/** Kills the leader's container and the processes that were started under the same lock. */
export async function endLed(engine: Engine, id: string, tree: ProcessTree): Promise<void> {
  const ending = endContainer(engine, id);
  // Listing processes blocks this thread, so the request to the engine has to be sent first.
  await waitAtMost(REQUEST_MS, ending);
  tree.kill();
  await ending;
}

/** Kills a container through its engine. If the engine does not respond in time, kills its processes directly. */
async function endContainer(engine: Engine, id: string): Promise<void> {
  const kill = engine.killContainer(id, 'KILL').catch(ignoreError('zkd also kills the processes of a local container'));
  await waitAtMost(PATIENCE_MS, kill);
  if (listContainerProcesses(id).length > 0) killContainerProcesses(id);
}
