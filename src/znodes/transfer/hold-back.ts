/**
 * Checks an import or a copy for dangers to applications. Its source can be read only once, so the records from the
 * first znode of an application on are held back until all of them are known, and the dangers have been reported.
 */
import { matchVitalZnode, recognize } from '../../applications/index.js';
import { hasReason } from '../../errors.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import { Scratch } from '../spool/scratch.js';
import { Spool, type Codec } from '../spool/spool.js';
import { ApplicationCheck } from '../tree/application-check.js';
import { CONCURRENCY } from '../tree/pace.js';
import type { TreeLocation } from '../tree/secrecy.js';
import { absolutePath } from '../tree/tree-path.js';
import { RECORD_CODEC } from './codecs.js';
import { EMPTY_OR_NULL } from './record-format.js';
import type { PlannedRecord, WriteTreeOptions } from './write-tree-options.js';

type Records = AsyncGenerator<PlannedRecord, void, undefined>;
type Options = Pick<WriteTreeOptions, 'mode' | 'signal'> & Required<Pick<WriteTreeOptions, 'onDangers'>>;

const HELD_RECORD_CODEC: Codec<PlannedRecord> = {
  write(writer, record) {
    RECORD_CODEC.write(writer, record);
    writer.bool(record.isDataKept === true).bool(record.data === EMPTY_OR_NULL);
  },
  read(reader) {
    const record = RECORD_CODEC.read(reader);
    const isDataKept = reader.bool();
    const data = reader.bool() ? EMPTY_OR_NULL : record.data;
    return { ...record, data, isDataKept };
  },
};

/** Yields the same records. If the source fails, it first yields those before the failure. */
export async function* holdBackVitalZnodes(records: Records, target: TreeLocation, options: Options): Records {
  const root = absolutePath(target.session.chroot ?? '/', target.path);
  for await (const record of records) {
    const fullPath = absolutePath(root, record.path);
    // An anchor is held back too, or the check would take the copy for an application that was there before.
    if (matchVitalZnode(fullPath) ?? recognize(fullPath)) return yield* holdBack(record, records, target, options);
    yield record;
  }
}

async function* holdBack(first: PlannedRecord, rest: Records, target: TreeLocation, options: Options): Records {
  const scratch = new Scratch();
  const held = new Spool(scratch, HELD_RECORD_CODEC);
  try {
    held.add(first);
    const [reading] = await Promise.allSettled([addAll(rest, held, options.signal)]);
    options.signal?.throwIfAborted();
    const check = await compareWithTarget(held, target, options);
    await options.onDangers(await check.findRisks('application-setback'));
    yield* held;
    if (reading.status === 'rejected') throw reading.reason;
  } finally {
    scratch.close();
  }
}

async function addAll(records: Records, held: Spool<PlannedRecord>, signal: AbortSignal | undefined): Promise<void> {
  for await (const record of records) {
    signal?.throwIfAborted();
    held.add(record);
  }
}

async function compareWithTarget(
  records: AsyncIterable<PlannedRecord>,
  { session, path: root }: TreeLocation,
  { mode, signal }: Options,
): Promise<ApplicationCheck> {
  const check = new ApplicationCheck(session);
  const compare = async (path: string, { data, isDataKept }: PlannedRecord): Promise<void> => {
    const keepsExisting = mode === 'create' || isDataKept === true;
    try {
      const current = await session.get(path);
      if (!keepsExisting) check.write(path, current.data, data);
    } catch (error) {
      if (!hasReason(error, 'no-node') && !hasReason(error, 'no-auth')) throw error;
      if (!keepsExisting || hasReason(error, 'no-node')) check.write(path, null, data);
    }
  };
  const pool = new WorkPool(CONCURRENCY, signal);
  for await (const record of records) {
    const path = absolutePath(root, record.path);
    if (matchVitalZnode(absolutePath(session.chroot ?? '/', path))) await pool.add(() => compare(path, record));
  }
  await pool.drain();
  return check;
}
