/** Runs the container of a service with `x-zkd.lock`, guarded as that of `leader run --container` is. */
import { isUp, type ContainerDetails } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { withCleanUp } from '../../../runtime/async/clean-up.js';
import { ProcessTree } from '../../../runtime/process/process-tree.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import {
  awaitNotRunning,
  checkLeaderContainer,
  createContainerWork,
  lockLostError,
  runWithLock,
  useLock,
  type LockRequest,
} from '../../recipes/hold/index.js';
import { awaitCondition } from '../../serving/index.js';
import type { JobContainer } from '../replicas/index.js';
import type { ProjectUpContext } from './context.js';

/** Waits for the containers that a killed run has left running, and kills those that no watchdog stops. */
export async function awaitEarlierJob(
  path: string,
  containers: readonly ContainerDetails[],
  { engine, session, observer, signal, timeoutMs }: ProjectUpContext,
): Promise<void> {
  for (const { id, name } of containers.filter(isUp)) {
    const election = { engine, session: async () => session, path, container: id };
    await awaitNotRunning(election, name, { timeoutMs, signal, warn: (text) => observer.warn(text) });
  }
}

/** Rejects with `negative` unless the container exits with 0, and with `lost` if it had to be stopped. */
export async function runJob(path: string, { id, start }: JobContainer, context: ProjectUpContext): Promise<void> {
  const { engine, engineOptions, observer, signal, timeoutMs, isDefaultTimeout } = context;
  const container = await checkLeaderContainer(engine, id);
  const { name } = container;
  const waitMs = isDefaultTimeout ? null : timeoutMs;
  const request: LockRequest = { path, waitMs, contender: { kind: 'mutex' }, jobContainer: name };
  const warn = (text: string): void => observer.warn(text);
  const { grant, outcome } = await withCleanUp((defer) => {
    const holder = context.createHolder();
    defer(() => holder.closeWatchdogs());
    defer(() => holder.sessions.close());
    return useLock(holder, request, (granted) => {
      const work = createContainerWork({ engine, container, engineOptions, tree: new ProcessTree(), warn, start });
      return runWithLock(holder, granted, { work, workName: `container "${name}"`, leftoverWarning: null });
    });
  });
  signal.throwIfAborted();
  if (outcome.loss !== null)
    throw lockLostError('lock', grant.acquired, outcome.loss, outcome.hasStarted ? outcome : undefined);
  // The container still has the exit code of its previous run.
  if (outcome.startError !== null) throw new ZkdError('engine-unavailable', outcome.startError);
  await awaitCondition(container, 'completed', context).catch((error: unknown) => {
    if (!(error instanceof ZkdError) || error.code !== 'negative') throw error;
    throw error.with({ suggestions: [advice`To read its whole log: ${cmd`docker logs ${name}`}`] });
  });
}
