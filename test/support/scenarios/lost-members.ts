/** Makes members of a fake ensemble lose their data, while the others log how recent their own data is. */
import type { World } from '../worlds/ensemble-world.js';

/** What a server writes into its log when it looks for a leader. */
export const electionLine = (id: number, zxid: string): string =>
  `[QuorumPeer] - INFO - New election. My id = ${id}, proposed zxid=${zxid}`;

/** Makes the member log these lines now, and shortly after each start. */
export function writeAtStart({ engine }: World, id: number, lines: readonly string[]): void {
  const container = `zkd-zk-${id}`;
  const { onStart } = engine;
  for (const line of lines) engine.log(container, line);
  engine.onStart = async (started) => {
    await onStart?.(started);
    if (started.name === container)
      setTimeout(() => {
        if (started.state === 'running') for (const line of lines) engine.log(started.id, line);
      }, 100);
  };
}

export const setLastZxid = (world: World, id: number, zxid: string): void =>
  writeAtStart(world, id, [electionLine(id, zxid)]);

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

export async function loseData({ engine }: World, ids: readonly number[]): Promise<void> {
  for (const container of ids.map((id) => `zkd-zk-${id}`)) {
    await engine.removeContainer(container, { force: true });
    for (const kind of ['conf', 'data', 'datalog']) await engine.removeVolume(`${container}-${kind}`);
  }
}
