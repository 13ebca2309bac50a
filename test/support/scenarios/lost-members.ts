/** Makes members of a fake ensemble lose their data, and sets how recent the data of the others is. */
import { dataOf, putData } from '../../fakes/fake-data.js';
import type { World } from '../worlds/ensemble-world.js';

/** Gives a member a log that ends with this write, which has created a znode. */
export function setLastWrite({ engine, zooKeeper }: World, id: number, last: number): void {
  const container = engine.container(`zkd-zk-${id}`);
  putData(container, { last, znodes: [...dataOf(container).znodes, [last, `w${last}`]] });
  zooKeeper.writes = Math.max(zooKeeper.writes, last);
}

/** From now on, these members crash as ZooKeeper 3.9.3 does with a snapshot that lacks an ACL. */
export async function makeUnloadable({ engine, zooKeeper }: World, ids: readonly number[]): Promise<void> {
  const logLines = [
    'ERROR - Unexpected exception, exiting abnormally',
    'java.lang.RuntimeException: Failed to fetch acls for 7',
    '\tat org.apache.zookeeper.server.ZKDatabase.loadDataBase(ZKDatabase.java:287)',
  ];
  for (const container of ids.map((id) => `zkd-zk-${id}`)) {
    zooKeeper.setMisbehaviour(container, { crash: { exitCode: 1, logLines } });
    await engine.restartContainer(container, { timeoutMs: 1 });
  }
}

export async function loseData(
  { engine }: Pick<World, 'engine'>,
  ids: readonly number[],
  cluster = 'zk',
): Promise<void> {
  for (const container of ids.map((id) => `zkd-${cluster}-${id}`)) {
    await engine.removeContainer(container, { force: true });
    for (const kind of ['conf', 'data', 'datalog']) await engine.removeVolume(`${container}-${kind}`);
  }
}
