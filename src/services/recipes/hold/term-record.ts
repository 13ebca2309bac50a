/**
 * Records on the engine that a leader runs a container during its term. The next leader can then stop the container if
 * zkd and its watchdog are both killed. The record is stored in the labels of an empty volume. It cannot be stored on
 * the container, because labels cannot be added to an existing container, or in a znode, which anybody could write.
 */
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { isUp, type ContainerDetails, type Engine } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { findOwnContainerId } from '../../../runtime/process/own-container.js';
import { isRunning, readOwnStartTime } from '../../../runtime/process/process-exit.js';
import { signalCommand } from '../../../runtime/process/process-group.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { AcquiredLock } from './acquire.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

/** The label that marks a volume as the record of a term. Its value is the version of the format. */
const TERM_LABEL = 'zkd.term';
const FORMAT_VERSION = '1';

/** The other labels of the record. Their keys have the prefix `zkd.term.`. */
interface Term {
  readonly path: string;
  /** When the election's znode was created. This distinguishes elections with the same path in different ensembles. */
  readonly election: string;
  readonly node: string;
  readonly container: string;
  /** When the container last exited before this term. The engine reports this time until the container exits again. */
  readonly after: string;
  /**
   * The id of the container in which zkd runs, if it is on this engine. `guard-start` is that container's start time.
   */
  readonly guard: string;
  readonly 'guard-start': string;
  /** The host on which zkd runs, if it does not run in a container. `pid` is its process id. */
  readonly host: string;
  readonly pid: string;
  /** The start time of that process, in case its id is reused. Earlier releases did not write it. */
  readonly 'pid-start': string;
}

export interface ElectionContext {
  readonly engine: Engine;
  /** Returns a session. It is called only if the engine's data does not show whether a term is over. */
  readonly session: () => Promise<ZooKeeperSession>;
  readonly path: string;
  /** Id of this candidate's container. */
  readonly container: string;
}

async function readElectionId({ session, path }: ElectionContext): Promise<string> {
  const stat = await (await session()).exists(path);
  return stat ? `${stat.czxid} ${stat.ctime}` : '';
}

export const createTermName = (): string => `zkd.term.${randomUUID()}`;

/** Records the term in a volume with this name. Call it before the container is started. */
export async function recordTerm(context: ElectionContext, name: string, { node }: AcquiredLock): Promise<void> {
  const { engine, path, container } = context;
  const [election, leaderContainer, ownContainer] = await Promise.all([
    readElectionId(context),
    engine.findContainer(container),
    engine.findOwnContainer(),
  ]);
  const term: Term = {
    path,
    election,
    node,
    container,
    after: leaderContainer?.finishedAt ?? '',
    guard: ownContainer?.id ?? '',
    'guard-start': ownContainer?.startedAt ?? '',
    host: findOwnContainerId() ? '' : hostname(),
    pid: String(process.pid),
    'pid-start': readOwnStartTime() ?? '',
  };
  const labels = Object.entries<string>({ ...term }).map(([key, value]) => [`${TERM_LABEL}.${key}`, value] as const);
  await engine.createVolume(name, { [TERM_LABEL]: FORMAT_VERSION, ...Object.fromEntries(labels) });
}

/**
 * Whether the records show that the container has exited since this term started it. Several candidates may share a
 * container, so it may be running for another leader by now.
 */
export async function hasRunEnded(engine: Engine, container: string, term: string): Promise<boolean> {
  const [volumes, current] = await Promise.all([
    engine.listVolumes({ labels: { [TERM_LABEL]: FORMAT_VERSION, [`${TERM_LABEL}.container`]: container } }),
    engine.findContainer(container),
  ]);
  const ofCurrentRun = volumes.filter(({ labels }) => labels[`${TERM_LABEL}.after`] === (current?.finishedAt ?? ''));
  // The term's own record is missing if the next leader has removed it, or if it could not be written.
  return volumes.length > 0 && ofCurrentRun.every(({ name }) => name !== term);
}

/** Returns the containers that an earlier term has left running, and removes the records of finished terms. */
export async function findAbandoned(context: ElectionContext): Promise<ContainerDetails[]> {
  const { engine } = context;
  const volumes = await engine.listVolumes({ labels: { [TERM_LABEL]: FORMAT_VERSION } });
  const found = volumes.map(async ({ name, labels }) => {
    const read = (key: keyof Term): string => labels[`${TERM_LABEL}.${key}`] ?? '';
    const leaderContainer = read('container') ? await engine.findContainer(read('container')) : undefined;
    const isCurrentRun = leaderContainer !== undefined && (leaderContainer.finishedAt ?? '') === read('after');
    if (isCurrentRun) {
      const isAbandoned = isUp(leaderContainer) && read('path') === context.path && (await isTermOver(context, read));
      return isAbandoned ? [leaderContainer] : [];
    }
    const isRemoved = (error: unknown): boolean => hasReason(error, 'no-such-volume');
    await engine.removeVolume(name).catch(ignoreError('Another candidate has removed the record', { only: isRemoved }));
    return [];
  });
  return (await Promise.all(found)).flat();
}

/** Whether the zkd process that recorded the term still runs on this machine. */
function isLeaderRunning(read: (key: keyof Term) => string): boolean {
  const pid = Number(read('pid'));
  // Zero and negative numbers would select process groups.
  if (!Number.isInteger(pid) || pid < 1) return false;
  if (read('pid-start') !== '') return isRunning({ pid, startedAt: read('pid-start') });
  // Without a start time, assume that a process of another user has merely reused the id.
  return signalCommand({ pid, hasOwnGroup: false }, 0) && isRunning({ pid, startedAt: null });
}

async function isTermOver(context: ElectionContext, read: (key: keyof Term) => string): Promise<boolean> {
  if (read('guard')) {
    const guard = await context.engine.findContainer(read('guard'));
    if (!guard || !isUp(guard) || guard.startedAt !== read('guard-start')) return true;
    // A running zkd stops its container itself. It may still lead in another ensemble, from which this ensemble was
    // copied.
    if (guard.state === 'running') return false;
  } else if (read('host') === hostname() && isLeaderRunning(read)) return false;
  const session = await context.session();
  await session.sync('/');
  const isSameElection =
    read('container') === context.container || read('election') === (await readElectionId(context));
  return isSameElection && (await session.exists(read('node'))) === null;
}
