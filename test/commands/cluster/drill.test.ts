/** The short version of test/soak/drill.test.ts, on fakes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { findBackupMembers } from '../../../src/cluster/index.js';
import { dataOf, LOG, putData, SNAPSHOT } from '../../fakes/fake-data.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { drill, type DrillEnvironment } from '../../support/scenarios/drill.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';
import { isSoak } from '../../support/run/long-forms.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { runJson } from '../../support/run-command.js';

useFakeHostPorts();
useQuickTime();

const SNAPSHOT_AFTER = 200;
const ROUNDS = isSoak ? 60 : 25;

function fakeEnvironment(world: World): DrillEnvironment {
  const { engine, zooKeeper, observer } = world;
  const acknowledged = new Set<string>();
  const cut: string[] = [];
  const znodesOf = (container: string): string[] => dataOf(engine.container(container)).znodes.map(([, name]) => name);
  const write = (): boolean => {
    const znode = `w${zooKeeper.writes}`;
    return zooKeeper.write('zk', znode) && acknowledged.add(znode).has(znode);
  };
  return {
    name: 'zk',
    acknowledged,
    // Fake servers have their data only in their files.
    without: ['unlink', 'unlink-all', 'wipe'],
    zkd: (verb, ...args) =>
      runJson(
        `cluster:${verb}`,
        ['up', 'restart', 'start'].includes(verb) ? [...args, '--timeout', '300ms'] : args,
        world,
      ),
    async injectFault(fault, { container: name }) {
      const container = engine.container(name);
      if (fault === 'partition') {
        cut.push(name);
        zooKeeper.setMisbehaviour(name, { isCutOff: true });
      }
      if (fault === 'pause' && container.state === 'running') await engine.pauseContainer(name);
      if (fault === 'partition' || fault === 'pause') return;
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
        ([{ containerId }]) => znodesOf(containerId),
        () => undefined,
      ),
  };
}

it.each(Array.from({ length: ROUNDS }, (_, index) => index + 1))(
  'round %i of random faults and commands loses no write',
  async (seed) => {
    const world = createWorld();
    await world.up();
    world.zooKeeper.snapshotSyncAfter = SNAPSHOT_AFTER;
    const environment = fakeEnvironment(world);
    await environment.pass();
    expect((await drill(environment, seed)).at(-1)).toContain('healthy');
  },
);
