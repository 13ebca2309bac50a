/** Stores records that can be read only once, such as those of a pipe, so that a plan can read them several times. */
import type { Scratch } from '../spool/scratch.js';
import { Spool, type Codec } from '../spool/spool.js';
import { RECORD_CODEC } from './codecs.js';
import { EMPTY_OR_NULL, type TreeRecord } from './record-format.js';
import type { PlannedRecord } from './write-tree-options.js';

export interface RecordList {
  readonly readRecords: () => AsyncGenerator<PlannedRecord, void, undefined>;
  /** Why the source has ended after these records, if it is incomplete. */
  readonly failure?: { readonly error: unknown };
}

export interface StoreOptions {
  /** The storage for the plan. It must stay open as long as the plan is used. */
  readonly scratch: Scratch;
  readonly signal?: AbortSignal;
  /** Called with the number of records that have been read. */
  readonly onRead?: (nodes: number) => void;
}

const STORED_RECORD_CODEC: Codec<TreeRecord> = {
  write(writer, record) {
    RECORD_CODEC.write(writer, record);
    writer.bool(record.data === EMPTY_OR_NULL);
  },
  read(reader) {
    const record = RECORD_CODEC.read(reader);
    return reader.bool() ? { ...record, data: EMPTY_OR_NULL } : record;
  },
};

/** Rejects if not even the first record can be read. */
export async function storeRecords(
  records: AsyncIterable<TreeRecord>,
  { scratch, signal, onRead }: StoreOptions,
): Promise<RecordList> {
  const stored = new Spool(scratch, STORED_RECORD_CODEC);
  const readRecords: RecordList['readRecords'] = () => stored[Symbol.asyncIterator]();
  let failure: RecordList['failure'];
  async function* readUntilFailure(): AsyncGenerator<TreeRecord, void, undefined> {
    try {
      yield* records;
    } catch (error) {
      if (stored.length === 0) throw error;
      failure = { error };
    }
  }
  for await (const record of readUntilFailure()) {
    signal?.throwIfAborted();
    stored.add(record);
    onRead?.(stored.length);
  }
  signal?.throwIfAborted();
  return { readRecords, failure };
}
