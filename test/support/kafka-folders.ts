/** Writes the folders of a stopped Kafka broker by hand, for states that are hard to provoke on a real one. */
import { mkdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const BATCH_BYTES = 61;

export interface ReplicaFiles {
  /** Kafka up to 2.7 writes no id, for which null stands. */
  readonly topicId?: string | null;
  /** The checksum of all messages, which differs between unrelated folders. */
  readonly checksum?: number;
  /** The time at which each message was written. With this list, each message has its own segment. */
  readonly timestamps?: readonly number[];
  /** The leader epoch of each message. */
  readonly epochs: readonly number[];
  /** An epoch in which the broker became the leader, but got no message. */
  readonly emptyEpoch?: number;
  readonly producerId?: number;
  /** Whether a crash has cut off the last message. */
  readonly isTorn?: boolean;
}

/** Returns the header of a batch with one message. */
function formatBatch(offset: number, epoch: number, replica: ReplicaFiles): Buffer {
  const { producerId = -1, checksum = 0, timestamps } = replica;
  const batch = Buffer.alloc(BATCH_BYTES);
  batch.writeBigInt64BE(BigInt(offset), 0);
  batch.writeInt32BE(BATCH_BYTES - 12, 8);
  batch.writeInt32BE(epoch, 12);
  batch.writeInt8(2, 16);
  batch.writeUInt32BE(checksum, 17);
  batch.writeBigInt64BE(BigInt(timestamps?.[offset] ?? -1), 35);
  batch.writeBigInt64BE(BigInt(producerId), 43);
  return batch;
}

async function writeSegments(folder: string, replica: ReplicaFiles): Promise<void> {
  const { epochs, timestamps, isTorn = false } = replica;
  const batches = epochs.map((epoch, offset) => formatBatch(offset, epoch, replica));
  const segments = timestamps ? batches : [Buffer.concat(batches)];
  for (const [offset, segment] of segments.entries()) {
    const file = join(folder, `${String(offset).padStart(20, '0')}.log`);
    await writeFile(file, isTorn ? segment.subarray(0, -1) : segment);
    const writtenAt = new Date(timestamps?.[offset] ?? Date.now());
    await utimes(file, writtenAt, writtenAt);
  }
}

async function writeReplica(folder: string, replica: ReplicaFiles): Promise<void> {
  const { topicId = 'first-id', epochs, emptyEpoch } = replica;
  const starts = [...new Set(epochs)].map((epoch) => `${epoch} ${epochs.indexOf(epoch)}\n`);
  if (emptyEpoch !== undefined) starts.push(`${emptyEpoch} ${epochs.length}\n`);
  await mkdir(folder);
  await writeSegments(folder, replica);
  await writeFile(join(folder, 'leader-epoch-checkpoint'), `0\n${starts.length}\n${starts.join('')}`);
  if (topicId !== null) await writeFile(join(folder, 'partition.metadata'), `version: 0\ntopic_id: ${topicId}`);
}

/** Writes a folder of `log.dirs` in the cluster "shop". The keys of `replicas` are the names of its subfolders. */
export async function writeLogDir(
  folder: string,
  broker: number,
  replicas: Readonly<Record<string, ReplicaFiles>>,
): Promise<void> {
  await mkdir(folder);
  await writeFile(join(folder, 'meta.properties'), `version=0\nbroker.id=${broker}\ncluster.id=shop\n`);
  for (const [name, replica] of Object.entries(replicas)) await writeReplica(join(folder, name), replica);
}
