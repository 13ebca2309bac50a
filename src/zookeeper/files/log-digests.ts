/** Reads and removes the digests that ZooKeeper 3.6 and later append to each transaction. */
import type { Bytes } from '../../runtime/streams/tar.js';
import { OP } from '../jute/index.js';
import { changesOf } from './changes.js';
import { DIGEST_BYTES, formatRecord, isBareClose, LOG_HEADER, LogReader, type Transaction } from './transaction-log.js';

/** The transactions that end with a number which `changesOf` does not read: a timeout or an error code. */
const TYPES_WITH_LAST_NUMBER: readonly number[] = [OP.open, OP.error];

function hasDigest(transaction: Transaction): boolean {
  const { type, body, bytes } = transaction;
  if (isBareClose(bytes)) return true;
  if (type === OP.multi) skipOperations(transaction);
  else changesOf(transaction);
  if (TYPES_WITH_LAST_NUMBER.includes(type)) body.int();
  return body.length - body.offset === DIGEST_BYTES;
}

function skipOperations({ body }: Transaction): void {
  for (let remaining = body.int(); remaining > 0; remaining -= 1) {
    body.int();
    body.buffer();
  }
}

/** Returns the digest of the tree after a transaction, if the log has it. This consumes the transaction's body. */
export function readDigest(transaction: Transaction): bigint | undefined {
  const { bytes } = transaction;
  return hasDigest(transaction) ? bytes.readBigInt64BE(bytes.length - 8) : undefined;
}

/** Yields an intact log without its digests and its preallocated zeros. */
export async function* stripDigests(name: string, content: Bytes): AsyncGenerator<Uint8Array, void, undefined> {
  const log = new LogReader(name);
  yield LOG_HEADER;
  for await (const chunk of content) {
    const records = log.push(chunk).map((transaction) => {
      const { bytes } = transaction;
      return formatRecord(hasDigest(transaction) ? bytes.subarray(0, -DIGEST_BYTES) : bytes);
    });
    yield Buffer.concat(records);
  }
}
