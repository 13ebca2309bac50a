/** Passes delivered files and their records on to the container that replaces another one. */
import type { ContainerSummary, Engine, EngineIdentity } from '../../engine/index.js';
import { joinPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import {
  deleteRecord,
  listRecordNodes,
  readRecord,
  recordPath,
  TARGETS_PATH,
  writeRecord,
  type TargetRecord,
} from './delivery-records.js';

type ContainerRef = Pick<ContainerSummary, 'id' | 'name'>;

async function readRecordsOf(
  session: ZooKeeperSession,
  { id }: EngineIdentity,
  container: string,
): Promise<TargetRecord[]> {
  const allNodes = await listRecordNodes(session);
  const nodes = allNodes.filter((node) => node.startsWith(`${container}:`) && node.endsWith(`@${id}`));
  const records = await Promise.all(nodes.map((node) => readRecord(session, joinPath(TARGETS_PATH, node))));
  return records.filter((record) => record !== undefined);
}

/** Copies delivered files and their records to a container that has not started yet, and so needs no notification. */
export async function copyDeliveredFiles(
  { engine, session }: { readonly engine: Engine; readonly session: ZooKeeperSession },
  identity: EngineIdentity,
  from: ContainerRef,
  to: ContainerRef,
): Promise<void> {
  for (const record of await readRecordsOf(session, identity, from.name)) {
    const { applied, path } = record;
    if (applied?.containerId !== from.id) continue;
    const [file, existing] = await Promise.all([engine.readEntry(from.id, path), engine.readFile(to.id, path)]);
    if (!file) continue;
    // The file may be in a volume that both containers share.
    if (!existing?.equals(file.content)) await engine.writeFiles(to.id, [file]);
    await writeRecord(
      session,
      { ...record, container: to.name, applied: { ...applied, containerId: to.id } },
      { isNew: true },
    );
  }
}

/** Moves the records of a container to its new name, or deletes them if `to` is null. */
export async function moveDeliveryRecords(
  session: ZooKeeperSession,
  identity: EngineIdentity,
  from: string,
  to: string | null,
): Promise<void> {
  for (const record of await readRecordsOf(session, identity, from)) {
    if (to !== null) await writeRecord(session, { ...record, container: to }, { isNew: true });
    await deleteRecord(session, recordPath(record));
  }
}
