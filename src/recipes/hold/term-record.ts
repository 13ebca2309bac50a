/**
 * Notes on the engine that a container runs for an election, so that it can be stopped after zkd and its watchdog were
 * killed together. The note is the labels of an empty volume: an existing container takes no new labels, and a znode
 * could be written by anybody.
 */
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { isUp, type ContainerDetails, type Engine } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { findOwnContainerId } from '../../runtime/process/own-container.js';
import { isRunning, readOwnStartTime } from '../../runtime/process/process-exit.js';
import { signalCommand } from '../../runtime/process/process-group.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Acquired } from './acquire.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/** Its value is the version of the format. */
const LABEL = 'zkd.term';
const VERSION = '1';

/** The keys of the other labels, after `zkd.term.`. */
interface Term {
  readonly path: string;
  /** When the election's znode was created. It tells elections of the same path in different ensembles apart. */
  readonly election: string;
  readonly node: string;
  readonly container: string;
  /** When the container had ended last. The engine keeps this time until the start of this term ends. */
  readonly after: string;
  /** The container of zkd and its start, if that is on this engine. */
  readonly guard: string;
  readonly 'guard-start': string;
  /** The process of zkd, if that is in no container. */
  readonly host: string;
  readonly pid: string;
  /** Distinguishes that process from a later one with the same id. Earlier releases did not write it. */
  readonly 'pid-start': string;
}

export interface Election {
  readonly engine: Engine;
  /** Called only if the engine alone cannot tell. */
  readonly session: () => Promise<ZooKeeperSession>;
  readonly path: string;
  /** Id of this candidate's container. */
  readonly container: string;
}

async function identify({ session, path }: Election): Promise<string> {
  const stat = await (await session()).exists(path);
  return stat ? `${stat.czxid} ${stat.ctime}` : '';
}

/** To be called before the container is started. Returns the name of the volume. */
export async function recordTerm(of: Election, { node }: Acquired): Promise<string> {
  const { engine, path, container } = of;
  const [election, led, own] = await Promise.all([
    identify(of),
    engine.findContainer(container),
    engine.findOwnContainer(),
  ]);
  const term: Term = {
    path,
    election,
    node,
    container,
    after: led?.finishedAt ?? '',
    guard: own?.id ?? '',
    'guard-start': own?.startedAt ?? '',
    host: findOwnContainerId() ? '' : hostname(),
    pid: String(process.pid),
    'pid-start': readOwnStartTime() ?? '',
  };
  const name = `zkd.term.${randomUUID()}`;
  const labels = Object.entries<string>({ ...term }).map(([key, value]) => [`${LABEL}.${key}`, value] as const);
  await engine.createVolume(name, { [LABEL]: VERSION, ...Object.fromEntries(labels) });
  return name;
}

/** Returns the containers that an earlier term has left running, and removes the notes of terms that are over. */
export async function findAbandoned(of: Election): Promise<ContainerDetails[]> {
  const { engine } = of;
  const volumes = await engine.listVolumes({ labels: { [LABEL]: VERSION } });
  const found = volumes.map(async ({ name, labels }) => {
    const read = (key: keyof Term): string => labels[`${LABEL}.${key}`] ?? '';
    const led = read('container') ? await engine.findContainer(read('container')) : undefined;
    const isCurrentRun = led !== undefined && (led.finishedAt ?? '') === read('after');
    if (isCurrentRun) {
      const isAbandoned = isUp(led) && read('path') === of.path && (await isOver(of, read));
      return isAbandoned ? [led] : [];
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
  // Other numbers stand for process groups.
  if (!Number.isInteger(pid) || pid < 1) return false;
  if (read('pid-start') !== '') return isRunning({ pid, startedAt: read('pid-start') });
  // Without a start time, a process of another user is more likely to have reused the id.
  return signalCommand({ pid, hasOwnGroup: false }, 0) && isRunning({ pid, startedAt: null });
}

async function isOver(of: Election, read: (key: keyof Term) => string): Promise<boolean> {
  if (read('guard')) {
    const guard = await of.engine.findContainer(read('guard'));
    if (!guard || !isUp(guard) || guard.startedAt !== read('guard-start')) return true;
    // A zkd that runs stops its container itself. It may lead in the ensemble from whose backup this one was made.
    if (guard.state === 'running') return false;
  } else if (read('host') === hostname() && isLeaderRunning(read)) return false;
  const session = await of.session();
  await session.sync('/');
  const isSameElection = read('container') === of.container || read('election') === (await identify(of));
  return isSameElection && (await session.exists(read('node'))) === null;
}
