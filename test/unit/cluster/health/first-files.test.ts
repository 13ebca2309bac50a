/** A new server writes its first files while zkd examines them, as when two commands create one ensemble. */
import { expect, it } from 'vitest';
import { examineVoters } from '../../../../src/cluster/health/checks/emptied.js';
import { LOG_FOLDER } from '../../../../src/cluster/model/names.js';
import { StoredFiles } from '../../../../src/cluster/observe/files/stored-files.js';
import { observe } from '../../../../src/cluster/observe/observe.js';
import type { Engine } from '../../../../src/engine/index.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';

useFakeHostPorts();

it.each([
  ['log.', 'appears after the first look', 1, []],
  ['snapshot.', 'appears after the first look', 1, []],
  ['log.', 'stays missing', Infinity, [1]],
  ['snapshot.', 'stays missing', Infinity, [1]],
])('the check for lost data judges a file %s* that %s', async (missing, _title, failedLooks, emptied) => {
  const world = createWorld();
  await world.up();
  const { record } = await observe(world.engine, 'zk');
  if (!record) throw new Error('The ensemble has no record');
  let looks = 0;
  const engine = {
    readFile: () => Promise.resolve(undefined),
    findChangeTime: (_container: string, path: string) => Promise.resolve(path === LOG_FOLDER ? 2 : 1),
    hasFile(_container: string, _folder: string, prefix: string) {
      if (prefix === missing) looks += 1;
      return Promise.resolve(prefix !== missing || looks > failedLooks);
    },
  };
  const files = new StoredFiles(engine as unknown as Engine, 'zkd-zk-1', '', 'zk');
  files.data = () =>
    Promise.resolve({ snapshot: 0n, newestLog: undefined, ranges: [], continuity: 'continuous', zxid: 0n });
  const { members } = await examineVoters([{ id: 1, files, isStarting: true }], record);
  expect(members.map(({ id }) => id)).toEqual(emptied);
});
