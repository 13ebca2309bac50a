/** Replaces one container of a service. The caller says how the new container is created and started. */
import {
  moveDeliveryRecords,
  passOnSharedFiles,
  rejectContestedFiles,
  takeBackSharedFiles,
  type StartFilesPlan,
} from '../configuration/index.js';
import { describeState, type ContainerDetails, type ContainerSummary } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import {
  classifyContainer,
  effectiveHealth,
  findAgent,
  findFilterMismatch,
  hasStopped,
  readMarks,
  runUnderLease,
  SERVICE_LABEL,
} from '../registry/index.js';
import {
  acceptsConnections,
  awaitAgent,
  awaitServing,
  findInstance,
  planUndrain,
  rejectLastServer,
  type Instance,
} from '../serving/index.js';
import { orderOf, type Order } from './next-container.js';
import { rollBack } from '../../runtime/rollback.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { DeploymentContext } from './context.js';
import { createReplica, type CreatedReplica, type Launcher } from './create-replica.js';
import { drainAndStop } from './drain-and-stop.js';
import { removeWithScratchVolumes } from './scratch-volumes.js';
import { step } from '../../runtime/step-observer.js';

interface Replacement {
  readonly old: ContainerSummary;
  /** The replicas of the same service and owner, whose delivered files the new container may get. */
  readonly replicas: readonly ContainerSummary[];
  readonly launcher: Launcher;
  /** The files that are written over those of the old container. */
  readonly startFiles?: StartFilesPlan;
  /** The id of the new container, if a killed rollout has left it running. */
  readonly runningNextId: string | undefined;
  readonly order: Order;
  readonly stopTimeoutMs: number | undefined;
  /** Called before the old container is stopped first. */
  readonly announceStop: () => void;
  /** Rejects if an earlier replacement, or the container `next`, has failed. */
  readonly verify: (next: ContainerDetails | undefined) => Promise<void>;
  /** Called when the old container has been drained, and still runs. */
  readonly beforeStop?: () => Promise<void>;
  /** Called when the old container has stopped for good, and still exists. */
  readonly beforeRemoval: (next: ContainerDetails) => Promise<void>;
}

/** The new container of a replacement. */
type Next = Pick<CreatedReplica, 'id' | 'name' | 'start'>;

/**
 * Replaces a container, and returns the details of the new container from before it was started and checked. If the
 * checks fail, removes the new container and restores the old one.
 */
export async function replaceContainer(
  replacement: Replacement,
  context: DeploymentContext,
): Promise<ContainerDetails> {
  const { old, order, verify } = replacement;
  const { engine } = context;
  await verify(undefined);
  if (order === 'stop-first') await awaitAgent(old, context, (suggestions) => noAgentError(old.name, suggestions));
  const oldInstance = await findInstance(old.id, context);
  const created = await createNext(replacement, oldInstance, context);
  const next = await runUnderLease(engine, () => handOver(replacement, oldInstance, created, context)).catch(
    async (error: unknown) => {
      throw await rollBackReplacement(error, replacement, created, context);
    },
  );
  await replacement.beforeRemoval(next);
  await removeWithScratchVolumes(old.id, engine);
  return next;
}

/** Creates the new container, unless a killed rollout has left it running. */
async function createNext(
  { launcher, replicas, startFiles, runningNextId }: Replacement,
  { container }: Instance,
  context: DeploymentContext,
): Promise<Next> {
  if (runningNextId === undefined)
    return createReplica(launcher, { template: { container, replicas, context }, startFiles }, context.engine);
  const { id, name } = (await findInstance(runningNextId, context)).container;
  return { id, name, start: () => launcher.start(id) };
}

const noAgentError = (name: string, suggestions: ZkdError['suggestions']): ZkdError =>
  new ZkdError('timeout', `No agent is running to register a new container, so "${name}" was not stopped`, {
    suggestions,
    details: { container: name },
  });

/** Rejects if the agent's filter would exclude the replacement of a container, before that container is stopped. */
async function rejectExcluded(
  old: ContainerSummary,
  { name, labels }: ContainerSummary,
  { engine, session, root }: DeploymentContext,
): Promise<void> {
  const { filter } = await findAgent(session, (await engine.identify()).id, root);
  // The networks are those of the old container, because a new one has no network ids before its start.
  const next = { ...old, name, labels };
  const mismatch = findFilterMismatch(next, filter);
  if (mismatch === undefined) return;
  throw new ZkdError(
    'timeout',
    `"${old.name}" was not stopped, because ${next.name} cannot be registered: ${mismatch}`,
    {
      suggestions: [
        `Keep the labels that the filter needs, or start the agent with a filter that also matches ${next.name}`,
      ],
      details: { container: old.name },
    },
  );
}

/** Puts the new container into service and stops the old one. Every step here can be reverted. */
async function handOver(
  replacement: Replacement,
  oldInstance: Instance,
  { id, start }: Next,
  context: DeploymentContext,
): Promise<ContainerDetails> {
  const { old, order, stopTimeoutMs, verify } = replacement;
  const next = await findInstance(id, context);
  const ids = { oldId: old.id, nextId: id };
  const keepsOld = order === 'start-first';
  await rejectContestedFiles(context.engine, ids, keepsOld);
  if (order === 'stop-first') {
    await rejectExcluded(old, next.container, context);
    replacement.announceStop();
    const acceptedConnections =
      effectiveHealth(oldInstance.container) === null && (await acceptsConnections(oldInstance));
    await drainAndStop(old.id, stopTimeoutMs, context, replacement.beforeStop);
    context.signal.throwIfAborted();
    await passOnSharedFiles(context.engine, ids, keepsOld);
    await startAndWait(next, start, async () => acceptedConnections, context);
  } else {
    await passOnSharedFiles(context.engine, ids, keepsOld);
    await startAndWait(next, start, () => acceptsConnections(oldInstance), context);
    await verify(next.container);
    // With a weight of 0, the user has asked to take the service out of its balancers.
    if (next.container.labels[SERVICE_LABEL.weight] !== '0') await rejectLastServer(old.id, context);
    // The drain can take long, and so can a wait for ZooKeeper.
    const prepareStop = async (): Promise<void> => {
      const current = await context.engine.findContainer(id);
      if (hasStopped(classifyContainer(current, next.container))) await verify(next.container);
      await replacement.beforeStop?.();
    };
    await drainAndStop(old.id, stopTimeoutMs, context, prepareStop);
  }
  await verify(next.container);
  return next.container;
}

async function startAndWait(
  next: Instance,
  start: Next['start'],
  mustAccept: () => Promise<boolean>,
  context: DeploymentContext,
): Promise<void> {
  const { name, state } = next.container;
  const run = async (): Promise<void> => {
    if (state === 'created') await start();
    await awaitServing(next, context, mustAccept);
  };
  await step(context, `start ${name}, and wait until it is ready`, run, { title: `start ${name}` });
}

/**
 * Reverts a failed replacement, and returns the error to throw. A replacement that the user has interrupted is not
 * reverted as long as the old or the new container is running. The next run finishes it.
 */
async function rollBackReplacement(
  error: unknown,
  replacement: Replacement,
  created: Next,
  context: DeploymentContext,
): Promise<unknown> {
  const { old, order } = replacement;
  const { engine, observer, signal } = context;
  const { id, name } = created;
  const run = async (): Promise<void> => {
    if (!signal.aborted)
      return revertReplacement(replacement, created, context, (restored) => awaitServing(restored, context));
    const next = await engine.findContainer(id);
    const isRunning = next?.state === 'running';
    if (order === 'stop-first' && !isRunning)
      await revertStopFirst(replacement, created, { ...context, signal: new AbortController().signal });
    else if (next) observer.warn(describeInterruption(replacement, next));
  };
  const description = order === 'stop-first' ? `put ${old.name} back into service` : `remove container ${name}`;
  return rollBack(error, [{ description, suggestions: [cmd`docker logs ${old.name}`], run }]);
}

function describeInterruption({ old, order }: Replacement, { name, state }: ContainerDetails): string {
  const ofOld = order === 'stop-first' ? `${old.name} is stopped` : `${old.name} was not replaced`;
  const ofNext = state === 'running' ? 'is running but was not checked' : describeState(state);
  return `${ofOld}, and ${name} ${ofNext}: run the command again to finish`;
}

type Reversal = Pick<Replacement, 'old' | 'order' | 'stopTimeoutMs'>;
type NextRef = Pick<Next, 'id' | 'name'>;

/** Puts the old container back into service, and removes the new one. `awaitRestored` waits for the old one. */
export async function revertReplacement(
  reversal: Reversal,
  next: NextRef,
  context: DeploymentContext,
  awaitRestored: (old: Instance) => Promise<void>,
): Promise<void> {
  const { old, order, stopTimeoutMs } = reversal;
  // A killed rollout may have had another order than the one that continues it.
  const current = await context.engine.findContainer(next.id);
  if (order === 'stop-first' || (current && orderOf(current) === 'stop-first')) {
    const restored = await revertStopFirst(reversal, next, context);
    if (restored) await awaitRestored(restored);
    return;
  }
  const restored = await restoreOldContainer(old, context);
  if (restored) await awaitRestored(restored);
  await drainAndStop(next.id, stopTimeoutMs, context);
  await takeBackSharedFiles(context.engine, { oldId: old.id, nextId: next.id });
  await removeNewContainer(next, context);
}

/** Reverts a replacement so that the two containers never run at once. Does not wait until the old one is ready. */
async function revertStopFirst(
  { old, stopTimeoutMs }: Reversal,
  next: NextRef,
  context: DeploymentContext,
): Promise<Instance | undefined> {
  await drainAndStop(next.id, stopTimeoutMs, context);
  await takeBackSharedFiles(context.engine, { oldId: old.id, nextId: next.id });
  const restored = await restoreOldContainer(old, context);
  await removeNewContainer(next, context);
  return restored;
}

/** Starts the old container and ends its drain. Returns undefined if no rollout has taken it out of service. */
async function restoreOldContainer(old: ContainerSummary, context: DeploymentContext): Promise<Instance | undefined> {
  const { engine, session } = context;
  const marks = await readMarks(session, (await engine.identify()).id);
  if (!marks.has(`replaced-${old.id}`)) return undefined;
  await step(context, `restore ${old.name}`, async () => {
    await engine.startContainer(old.id);
    const undrain = await planUndrain(old.id, context);
    await undrain.apply();
  });
  return findInstance(old.id, context);
}

async function removeNewContainer({ id, name }: NextRef, { engine, session }: DeploymentContext): Promise<void> {
  await moveDeliveryRecords(session, await engine.identify(), name, null);
  await engine.removeContainer(id, { force: true, anonymousVolumes: true });
}
