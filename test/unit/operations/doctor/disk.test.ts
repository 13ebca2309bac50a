import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { suggestFreeingSpace } from '../../../../src/operations/doctor/checks/disk.js';
import { readInventory } from '../../../../src/zookeeper/files/index.js';
import { DISK, HEALTHY, MB } from '../../../support/doctor-facts.js';

it.each([
  [5, 20 * MB, true],
  [2, 20 * MB, false],
  [5, 1000, false],
])('with %i snapshots of %i bytes on a full disk, the doctor suggests a purge: %s', async (count, bytes, isPurged) => {
  const listing = new Map(Array.from({ length: count }, (_, index) => [`snapshot.${index}`, bytes]));
  const location = { folders: new Map([['/data/version-2', listing]]), read: () => Readable.from([]) };
  const inventory = await readInventory(Readable.from([]));
  const copy = { name: 'zoo', inventory, settings: new Map(), members: new Map(), dataFolders: ['/data'], location };
  const fix = suggestFreeingSpace({ ...HEALTHY, disks: [{ ...DISK, freeBytes: 0 }], files: { copy } });
  expect(String(fix)).toContain(isPurged ? 'zkd cluster purge --dry-run' : 'are not what fills it');
});
