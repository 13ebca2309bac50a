import { describe, expect, it } from 'vitest';
import { PROGRESS_FILE } from '../../../../src/cluster/model/names.js';
import type { Progress } from '../../../../src/cluster/model/progress.js';
import { missingFiles, type RunningFiles } from '../../../../src/cluster/observe/files/running-files.js';
import { simulateListings } from '../../../fakes/fake-listing.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';

const countProcesses = ({ engine }: World): number => engine.calls.filter(({ method }) => method === 'exec').length;

const readRecord = ({ engine }: World, id: number): Progress =>
  JSON.parse(String(engine.container(`zkd-zk-${id}`).files.get(PROGRESS_FILE)?.content)) as Progress;

async function createEnsemble(): Promise<World> {
  const world = createWorld();
  simulateListings(world.engine);
  await world.up();
  return world;
}

describe('the first progress record', () => {
  it('is written to all members without a process in any of them, and is dated after their first start', async () => {
    const world = await createEnsemble();
    expect(countProcesses(world)).toBe(0);
    const record = readRecord(world, 1);
    expect(readRecord(world, 3)).toEqual(record);
    expect(Object.keys(record.members)).toEqual(['1', '2', '3']);
    const startedAtMs = Date.parse(world.engine.container('zkd-zk-3').log.at(-1)?.time ?? '');
    expect(Date.parse(record.recordedAt) + 1000).toBeGreaterThan(startedAtMs);
  });

  it('shows that the first log is missing, unless a snapshot from the leader has replaced it', async () => {
    const recorded = readRecord(await createEnsemble(), 1).members[1];
    const findMissing = (snapshot: string, log: string): string[] => {
      const files = {
        process: 'a',
        listedAt: '',
        isWritingSnapshot: false,
        isNewestSnapshotTruncated: false,
        damagedLogs: [],
        lostOpenLogs: [],
        progress: '',
      };
      return missingFiles({ ...files, snapshot, logs: [log] } satisfies RunningFiles, recorded);
    };
    expect(findMissing('snapshot.0', 'log.100000001')).toEqual([]);
    expect(findMissing('snapshot.0', 'log.200000001')).toEqual(['log.100000001']);
    expect(findMissing('snapshot.100000001', 'log.100000002')).toEqual([]);
  });

  it("comes from a listing if the members' logs cannot tell the engine's time", async () => {
    const world = createWorld();
    await world.up();
    expect(countProcesses(world)).toBe(3);
  });
});
