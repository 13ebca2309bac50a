import { expect, it } from 'vitest';
import type { DataFile } from '../../../../src/operations/disk/list-files.js';
import {
  formatRemovalScript,
  limitRemoval,
  MAX_REMOVED_FILES,
} from '../../../../src/operations/disk/removal-script.js';
import { KIB } from '../../../../src/runtime/bytes.js';

const filesOf = (prefix: string, count: number): DataFile[] =>
  Array.from({ length: count }, (_, index) => {
    const zxid = 0x7fff_0000_0000_0000n + BigInt(index);
    const name = `${prefix}.${zxid.toString(16)}`;
    return { name, path: `/data/version-2/${name}`, zxid, sizeBytes: 1, usedBytes: 1 };
  });

it('a script for too many files fits into one argument, and removes no log of a snapshot that it leaves', () => {
  const snapshots = filesOf('snapshot', 5 * MAX_REMOVED_FILES);
  const obsolete = limitRemoval({ snapshots: snapshots.slice(0, -1), logs: filesOf('log', 5 * MAX_REMOVED_FILES) });
  expect(obsolete).toEqual({ snapshots: snapshots.slice(0, MAX_REMOVED_FILES), logs: [] });
  expect(formatRemovalScript({ kept: snapshots.slice(-1), damaged: [], obsolete })?.length).toBeLessThan(128 * KIB);
});
