/** Writes the folders of a stopped Kafka broker by hand, for states that are hard to provoke on a real one. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const BATCH_BYTES = 61;

export interface ReplicaFiles {
  readonly topicId?: string;
  /** The leader epoch of each message. */
  readonly epochs: readonly number[];
  /** An epoch in which the broker became the leader, but got no message. */
  readonly emptyEpoch?: number;
  readonly producerId?: number;
  /** Whether a crash has cut off the last message. */
  readonly isTorn?: boolean;
}

/** Returns the header of a batch with one message. */
function formatBatch(offset: number, epoch: number, producerId: number): Buffer {
  const batch = Buffer.alloc(BATCH_BYTES);
  batch.writeBigInt64BE(BigInt(offset), 0);
  batch.writeInt32BE(BATCH_BYTES - 12, 8);
  batch.writeInt32BE(epoch, 12);
  batch.writeInt8(2, 16);
  batch.writeBigInt64BE(BigInt(producerId), 43);
  return batch;
}

async function writeReplica(folder: string, replica: ReplicaFiles): Promise<void> {
  const { topicId = 'first-id', epochs, emptyEpoch, producerId = -1, isTorn = false } = replica;
  const log = Buffer.concat(epochs.map((epoch, offset) => formatBatch(offset, epoch, producerId)));
  const starts = [...new Set(epochs)].map((epoch) => `${epoch} ${epochs.indexOf(epoch)}\n`);
  if (emptyEpoch !== undefined) starts.push(`${emptyEpoch} ${epochs.length}\n`);
  await mkdir(folder);
  await writeFile(join(folder, '00000000000000000000.log'), isTorn ? log.subarray(0, -1) : log);
  await writeFile(join(folder, 'leader-epoch-checkpoint'), `0\n${starts.length}\n${starts.join('')}`);
  await writeFile(join(folder, 'partition.metadata'), `version: 0\ntopic_id: ${topicId}`);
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
