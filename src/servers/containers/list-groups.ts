/** Lists the ZooKeepers that zkd does not manage, for the hint of an error. It reads no files. */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { inspectAll } from '../access/index.js';
import { projectOf } from './match-name.js';
import { mentionsZooKeeper, startsServer } from './recognize.js';

export interface ServerGroup {
  /** The value for `--docker`: a compose project, or a container without one. */
  readonly name: string;
  readonly containers: readonly string[];
}

export async function listServerGroups(engine: Engine): Promise<ServerGroup[]> {
  const all = await engine.listContainers({});
  const candidates = all.filter((container) => !('zkd.cluster' in container.labels) && mentionsZooKeeper(container));
  const servers = (await inspectAll(engine, candidates)).filter(startsServer);
  const nameOf = (server: ContainerDetails): string => projectOf(server) ?? server.name;
  return [...new Set(servers.map(nameOf))].sort().map((name) => {
    const members = servers.filter((server) => nameOf(server) === name);
    return { name, containers: members.map((server) => server.name).sort() };
  });
}
