/**
 * Records which containers `cluster stop --services` has stopped. The mark is a file in the container, so it needs no
 * ZooKeeper, survives `cluster down`, and ends with the container. It names the run that was stopped, and so no longer
 * counts once anybody has started the container again.
 */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { newerFormatError, parseStoredObject } from '../../runtime/stored-format.js';

const SLEEP_FILE = '/.zkd-asleep';
const VERSION = 1;

const write = (engine: Engine, id: string, content: string): Promise<void> =>
  engine.writeFiles(id, [{ path: SLEEP_FILE, content, mode: 0o600, uid: 0, gid: 0 }]);

export function markAsleep(engine: Engine, { id, startedAt }: ContainerDetails): Promise<void> {
  return write(engine, id, `${JSON.stringify({ version: VERSION, startedAt })}\n`);
}

/** Returns whether the container's last run has the mark. Rejects with `refused` for the mark of a newer zkd. */
export async function isAsleep(engine: Engine, { id, name, startedAt }: ContainerDetails): Promise<boolean> {
  const mark = parseStoredObject((await engine.readFile(id, SLEEP_FILE))?.toString() ?? '');
  if (!mark) return false;
  const versions = { version: mark['version'], known: VERSION };
  const newer = newerFormatError(`File ${SLEEP_FILE} of container "${name}"`, versions, { container: name });
  if (newer) throw newer;
  return mark['startedAt'] === startedAt;
}

/** Keeps `cluster start --services` from starting the container. The file is emptied, since no engine deletes one. */
export async function clearSleepMark(engine: Engine, container: ContainerDetails): Promise<void> {
  if (await isAsleep(engine, container)) await write(engine, container.id, '');
}
