/** The short version of test/soak/drill.test.ts, on fakes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { findBackupMembers } from '../../../../src/cluster/index.js';
import { LogReader } from '../../../../src/zookeeper/files/index.js';
import { OP } from '../../../../src/zookeeper/jute/index.js';
import { epochOf } from '../../../../src/zookeeper/index.js';
import { dataOf, LOG, putData, SNAPSHOT } from '../../../fakes/fake-data.js';
import { EPOCH_LOG, OPEN_SESSION_ID } from '../../../fakes/fake-epoch.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { drill, type DrillEnvironment, type LockCheck } from '../../../support/scenarios/drill.js';
import { writeName, writesIn } from '../../../support/scenarios/drill-recovery.js';
import type { StatusDocument } from '../../../support/scenario.js';
import { createWorld, TEST_IMAGE, type World } from '../../../support/worlds/ensemble-world.js';
import { isSoak } from '../../../support/run/long-forms.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { runJson } from '../../../support/run-command.js';

useFakeHostPorts();
useQuickTime();

const SNAPSHOT_AFTER = 200;
const ROUNDS = isSoak ? 60 : 25;

/** Fake servers have no locks. But the files show whether a recovery has ended their session, and in which epoch. */
function fakeLock({ engine }: World, statuses: readonly StatusDocument[]): LockCheck {
  return {
    async check(expected) {
      const logs = (statuses.at(-1)?.cluster.members ?? []).flatMap(
        ({ container }) => engine.container(container).files.get(EPOCH_LOG)?.content ?? [],
      );
      const closes = logs.flatMap((log) => new LogReader('log').push(log)).filter(({ type }) => type === OP.close);
      expect(closes.map(({ session }) => session)).toEqual(expected === 'ended' ? [OPEN_SESSION_ID] : []);
      const epochs = statuses.slice(0, -1).map(({ cluster }) => cluster.epoch ?? 0);
      for (const { zxid } of closes) expect(epochOf(zxid), 'the new epoch').toBeGreaterThan(Math.max(...epochs));
      return `session: ${closes.length > 0 ? 'ended' : 'kept'}`;
    },
  };
}

async function searchVolume({ engine }: World, volume: string): Promise<string[] | undefined> {
  if (!(await engine.listVolumes({})).some(({ name }) => name === volume)) return undefined;
  const id = await engine.createContainer({ name: 'search', image: TEST_IMAGE, mounts: [{ volume, target: '/v' }] });
  const files = [...engine.container(id).files.files('/v').values()];
  await engine.removeContainer(id, { anonymousVolumes: true });
  return files.flatMap((content) => writesIn(content.toString('latin1')));
}

function fakeEnvironment(world: World): DrillEnvironment {
  const { engine, zooKeeper, observer } = world;
  const acknowledged = new Set<string>();
  const statuses: StatusDocument[] = [];
  const cut: string[] = [];
  const znodesOf = (container: string): string[] => dataOf(engine.container(container)).znodes.map(([, name]) => name);
  const write = (): boolean => {
    const znode = writeName(zooKeeper.writes);
    return zooKeeper.write('zk', znode) && acknowledged.add(znode).has(znode);
  };
  return {
    name: 'zk',
    acknowledged,
    // Fake servers have their data only in one log. They neither verify it nor put their epochs into it.
    // They use no CPU time.
    without: ['throttle', 'unlink', 'unlink-all', 'corrupt', 'corrupt-all', 'revert', 'revert-idle', 'revert-all'],
    lock: fakeLock(world, statuses),
    async searchVolumes(volumes) {
      const found: (string[] | undefined)[] = [];
      for (const volume of volumes) found.push(await searchVolume(world, volume));
      return found;
    },
    async zkd(verb, ...args) {
      const timeout = ['up', 'restart', 'start', 'rescue', 'wait'].includes(verb) ? ['--timeout', '300ms'] : [];
      const result = await runJson(`cluster:${verb}`, [...args, ...timeout], world);
      if (verb === 'status') statuses.push(result.document as unknown as StatusDocument);
      return result;
    },
    async injectDisaster(disaster, victims, spared) {
      if (spared) await engine.stopContainer(spared.container, { timeoutMs: 0 });
      if (disaster === 'outdate') write();
      await runJson('cluster:stop', ['zk'], world);
      for (const { container } of victims) {
        const { files } = engine.container(container);
        if (disaster === 'erase' || disaster.startsWith('unsnap')) files.delete(SNAPSHOT);
        if (!disaster.startsWith('unsnap')) files.delete(LOG);
      }
    },
    async injectFault(fault, { container: name }) {
      const container = engine.container(name);
      if (fault === 'partition' || fault === 'stall') {
        cut.push(name);
        zooKeeper.setMisbehaviour(name, { isCutOff: true, probeFailure: fault === 'stall' ? 'silent' : undefined });
        return;
      }
      if (fault === 'pause' && container.state === 'running') await engine.pauseContainer(name);
      if (fault === 'pause') return;
      const loseFirstWrite = (): void =>
        putData(container, { ...dataOf(container), znodes: dataOf(container).znodes.slice(1) });
      if (fault === 'diverge') {
        loseFirstWrite();
        return;
      }
      await engine.stopContainer(name, { timeoutMs: 0 });
      if (fault === 'lag') for (let count = 0; count < SNAPSHOT_AFTER; count += 1) zooKeeper.write('zk');
      if (fault === 'kill' || fault === 'lag') return;
      if (fault === 'gap') loseFirstWrite();
      else container.files.delete(SNAPSHOT);
      if (fault === 'empty') container.files.delete(LOG);
      // Fake servers do not support `db.autocreate`, so zkd has to start a member that was emptied.
      else await engine.startContainer(name);
    },
    async heal() {
      for (const name of cut.splice(0)) zooKeeper.setMisbehaviour(name, {});
    },
    async pass() {
      write();
      await sleep(5);
    },
    async writeAndRead({ container }) {
      expect(write()).toBe(true);
      return znodesOf(container);
    },
    read: async ({ container }) => znodesOf(container),
    backUp: () =>
      findBackupMembers(engine, 'zk', { probe: zooKeeper.probe, observer, signal: new AbortController().signal }).then(
        ([{ id }]) => znodesOf(`zkd-zk-${id}`),
        () => undefined,
      ),
  };
}

it.each(Array.from({ length: ROUNDS }, (_, index) => index + 1))(
  'round %i of random faults and commands loses no write unannounced',
  async (seed) => {
    const world = createWorld();
    await world.up();
    world.zooKeeper.snapshotSyncAfter = SNAPSHOT_AFTER;
    const environment = fakeEnvironment(world);
    await environment.pass();
    const { transcript, recoveries } = await drill(environment, seed);
    expect(transcript).toContain(recoveries.length > 0 ? 'session: ended' : 'session: kept');
  },
);
