/** Searches the engine for servers outside the target that have the data folders of a container. */
import { inspectRelatedContainers, type RelatedContainer } from '../../data/index.js';
import { imageOf } from '../definition/config-source.js';
import { isAvailable, isHostOf, labelOf, readMemberLines } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { findDataStorage, locateFolder } from '../storage.js';
import type { ExaminationContext } from './examine-server.js';

const FOLDER_VARIABLES = ['ZOO_DATA_DIR', 'ZOO_DATA_LOG_DIR'];

export async function examineSharers(
  servers: readonly ServerFacts[],
  { queryEngine }: Pick<ExaminationContext, 'queryEngine'>,
): Promise<readonly ServerFacts[]> {
  const inContainers = servers.filter(findDataStorage);
  const mayShare = (server: ServerFacts): boolean =>
    !isAvailable(server) || readMemberLines(server).length > inContainers.length;
  const isManaged = servers.some(({ runtime }) => runtime?.ensemble !== undefined);
  if (isManaged || !inContainers.some(mayShare)) return servers;
  const names = servers.map(labelOf);
  const containers = (await queryEngine((engine) => inspectRelatedContainers(engine, names))) ?? [];
  const others = containers.filter(({ name }) => !names.includes(name));
  return servers.map((server) => {
    const own = containers.find(({ name }) => name === labelOf(server));
    const sharers = others
      .filter((other) => isOtherMember(other, server) || isRunningTwin(other, own))
      .filter((other) => hasSameFolder(other, server));
    return { ...server, sharers: sharers.map(({ name, isRunning }) => ({ name, isRunning })) };
  });
}

/** A predecessor of the server has its id and its host name, and a sidecar has none of a member. */
function isOtherMember({ name, hostname, networkAliases, env }: RelatedContainer, server: ServerFacts): boolean {
  const hosts = [name, hostname, ...Object.values(networkAliases).flat()];
  if (readMemberLines(server).some(({ host }) => hosts.includes(host) && !isHostOf(server, host))) return true;
  const variable = imageOf(server)?.id ?? '';
  const ids = [env[variable], server.runtime?.env[variable]];
  return !ids.includes(undefined) && ids[0] !== ids[1];
}

const formatCommand = ({ entrypoint = [], command }: RelatedContainer): string => [...entrypoint, ...command].join(' ');

const isRunningTwin = (other: RelatedContainer, own: RelatedContainer | undefined): boolean =>
  own !== undefined && other.isRunning && formatCommand(other) === formatCommand(own);

/** Assumes that the other container uses the same paths, unless its variables have others. */
function hasSameFolder(other: RelatedContainer, server: ServerFacts): boolean {
  return Object.values(findDataStorage(server) ?? {}).some(({ folder, source }) => {
    const variable = FOLDER_VARIABLES.find((name) => server.runtime?.env[name] === folder) ?? '';
    return source !== undefined && locateFolder(other, other.env[variable] ?? folder).source === source;
  });
}
