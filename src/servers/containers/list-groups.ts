/** Lists the ZooKeepers that zkd does not manage, for the hint of an error. It reads no files. */
import type { ContainerDetails, ContainerSummary, Engine } from '../../engine/index.js';
import { inspectAll, mentionsZooKeeper, startsServer } from '../access/index.js';
import { projectOf } from './match-name.js';

export interface ServerGroup {
  /** The value for `--docker`: a compose project, or a container without one. */
  readonly name: string;
  readonly containers: readonly string[];
}

/** That includes the temporary servers with which zkd verifies backups. */
const isOfZkd = ({ name, labels }: ContainerSummary): boolean =>
  name.startsWith('zkd-') && Object.keys(labels).some((label) => label.startsWith('zkd.'));

export async function listServerGroups(engine: Engine): Promise<ServerGroup[]> {
  const all = await engine.listContainers({});
  const candidates = all.filter((container) => !isOfZkd(container) && mentionsZooKeeper(container));
  const servers = (await inspectAll(engine, candidates)).filter(startsServer);
  const nameOf = (server: ContainerDetails): string => projectOf(server) ?? server.name;
  return [...new Set(servers.map(nameOf))].sort().map((name) => {
    const members = servers.filter((server) => nameOf(server) === name);
    return { name, containers: members.map((server) => server.name).sort() };
  });
}
