/** Finds the heap that a server needs for the data of a backup or a restore. Pure. */
import { estimateHeapBytes } from '../../zookeeper/index.js';
import type { LoadedState } from '../data/index.js';
import type { DataCopy } from './archive.js';
import type { DataRequirements } from './required-settings.js';

export function estimateHeapOfCopy({ files, largestBytes }: DataCopy, { size }: DataRequirements): number {
  const logs = files.filter(({ path }) => path.startsWith('datalog/'));
  const logBytes = logs.reduce((sum, { usedBytes }) => sum + usedBytes, 0);
  return estimateHeapBytes({ ...size.measure(), logBytes, largestTransactionBytes: largestBytes });
}

export function estimateHeapOfState({ source, visitor, largestBytes }: LoadedState<DataRequirements>): number {
  const logBytes = [...source.files.datalog.values()].reduce((sum, bytes) => sum + bytes, 0);
  return estimateHeapBytes({ ...visitor.size.measure(), logBytes, largestTransactionBytes: largestBytes });
}
