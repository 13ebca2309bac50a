/**
 * Takes a container out of service, or puts it back. The drained state is stored in a marker znode (a "mark"), and
 * copied into the service records that clients read.
 */
import { hasReason, ZkdError } from '../../../errors.js';
import type { ChangePlan } from '../../../runtime/change.js';
import { rollBack, withRollback } from '../../../runtime/rollback.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { EngineView, Registration } from './join-containers.js';
import { drainedContainerOf, isDrained, readMarks, removeMark, setMark } from './marks.js';
import { parseRecord, withDrained } from './records.js';

interface DrainChange {
  readonly containerId: string;
  /** The container's records. */
  readonly registrations: readonly Registration[];
  /** The kind of mark to set. Null puts the container into service. */
  readonly mark: 'drained' | 'replaced' | null;
}

/**
 * Plans the update of a container's marks and records. The result is whether its drain state changes. The plan also
 * clears the marks of removed containers.
 */
export async function planDrainMark(
  session: ZooKeeperSession,
  { engine, containers }: EngineView,
  { containerId, registrations, mark }: DrainChange,
): Promise<ChangePlan<boolean>> {
  checkDrainable(registrations);
  const marks = await readMarks(session, engine.id);
  const newMark = mark && `${mark}-${containerId}`;
  const isObsolete = (name: string): boolean => {
    const id = drainedContainerOf(name);
    if (id === undefined) return false;
    return id === containerId ? name !== newMark : containers.every((container) => container.id !== id);
  };
  const obsolete = [...marks].filter(isObsolete);
  const wasDrained = isDrained(marks, containerId);
  const changed = wasDrained !== (mark !== null);
  const restoreMarks = async (): Promise<void> => {
    await Promise.all(obsolete.map((name) => setMark(session, engine.id, name, 'persistent')));
    if (newMark && !marks.has(newMark)) await removeMark(session, engine.id, newMark);
  };
  return {
    preview: () => changed,
    async apply() {
      // Set the mark first. Otherwise an agent could write the previous state into the records again.
      if (newMark) await setMark(session, engine.id, newMark, 'persistent');
      await Promise.all(obsolete.map((name) => removeMark(session, engine.id, name)));
      const rewritten: string[] = [];
      try {
        for (const { path } of registrations) {
          await setDrainedFlag(session, path, mark !== null);
          rewritten.push(path);
        }
      } catch (error) {
        const undo = async (): Promise<void> => {
          await restoreMarks();
          await Promise.all(rewritten.map((path) => setDrainedFlag(session, path, wasDrained)));
        };
        const description = `restore the drain state of container ${containerId.slice(0, 12)}`;
        throw await rollBack(error, [{ description, run: undo }]);
      }
      return changed;
    },
  };
}

interface RestartMarkChange extends Pick<DrainChange, 'containerId' | 'registrations'> {
  /** The name of the mark, from `restartMark`. */
  readonly mark: string;
  readonly isSet: boolean;
}

/**
 * Sets or removes the marker znode that drains a container for one restart. The container's other markers stay as they
 * are. Returns whether the container is drained afterwards.
 */
export async function changeRestartMark(
  session: ZooKeeperSession,
  engineId: string,
  { containerId, registrations, mark, isSet }: RestartMarkChange,
): Promise<boolean> {
  const rewriteAll = async (shouldDrain: boolean): Promise<void> => {
    for (const { path } of registrations.filter(isDrainable)) await setDrainedFlag(session, path, shouldDrain);
  };
  if (isSet) {
    checkDrainable(registrations);
    await setMark(session, engineId, mark, 'persistent');
    await withRollback(
      () => rewriteAll(true),
      [{ description: 'remove the mark of the restart', run: () => removeMark(session, engineId, mark) }],
    );
    return true;
  }
  const others = new Set(await readMarks(session, engineId));
  others.delete(mark);
  const staysDrained = isDrained(others, containerId);
  // Remove the mark last, so that the next run can finish the work if this one is killed. An agent corrects its own
  // records once the mark is gone.
  await rewriteAll(staysDrained);
  await removeMark(session, engineId, mark);
  return staysDrained;
}

const isDrainable = ({ format }: Registration): boolean => format === 'curator' || format === 'spring';

function checkDrainable(registrations: readonly Registration[]): void {
  const undrainable = registrations.find((registration) => !isDrainable(registration));
  if (undrainable)
    throw new ZkdError(
      'refused',
      `Record "${undrainable.path}" cannot be drained: its format (${undrainable.format}) has no "out of service" state that zkd can set`,
      { details: { path: undrainable.path } },
    );
}

/** Writes the drain state into a record. An agent would do that too, but not every record is managed by an agent. */
async function setDrainedFlag(session: ZooKeeperSession, path: string, shouldDrain: boolean): Promise<void> {
  try {
    const { data, stat } = await session.get(path);
    const record = parseRecord(path, data);
    if (record.newer) throw record.newer;
    if (record.isDrained !== shouldDrain)
      await session.set(path, Buffer.from(withDrained(data.toString(), shouldDrain)), { version: stat.version });
  } catch (error) {
    if (hasReason(error, 'bad-version')) return setDrainedFlag(session, path, shouldDrain);
    if (!hasReason(error, 'no-node')) throw error;
  }
}
