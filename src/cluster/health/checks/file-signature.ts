/** Notices changes to the files of running members, without starting a process in their containers. */
import type { Engine } from '../../../engine/index.js';
import { LOG_FOLDER, SNAPSHOT_FOLDER } from '../../model/names.js';
import { topologyOf } from '../../topology/topology-of.js';
import type { MemberView } from '../member-view.js';
import type { EnsembleView } from '../view.js';

/**
 * Returns a text that changes if a member's data files are deleted, replaced or truncated, if a server restarts, or if
 * a leader is elected. Returns undefined unless all members serve requests, and all these facts are known.
 */
export async function readFileSignature(
  engine: Engine,
  { observed: { record, restore }, members }: EnsembleView,
): Promise<string | undefined> {
  if (!record || restore || !topologyOf(record.settings).hasFileAccess) return undefined;
  if (!members.every(({ health, change }) => health.status?.mode && health.folderSizes && !change)) return undefined;
  const facts = await Promise.all(members.map((member) => readFacts(engine, member)));
  return facts.flat().includes(undefined) ? undefined : JSON.stringify(facts);
}

async function readFacts(engine: Engine, { observed, health }: MemberView): Promise<unknown[]> {
  if (!observed) return [undefined];
  const { id } = observed.container;
  const [details, ...changeTimes] = await Promise.all([
    observed.details ?? engine.findContainer(id),
    // The sizes show a truncated file, but neither a renamed one, nor a new log in place of a deleted one.
    engine.findChangeTime(id, SNAPSHOT_FOLDER),
    engine.findChangeTime(id, LOG_FOLDER),
  ]);
  return [id, details?.startedAt, health.epoch, health.folderSizes, ...changeTimes];
}
