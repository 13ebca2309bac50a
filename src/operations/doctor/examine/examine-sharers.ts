/** Searches the engine for servers outside the target that have the data folders of a container. */
import { generatesFile, IMAGES } from '../../../servers/images/index.js';
import { inspectRelatedContainers, type RelatedContainer } from '../../data/index.js';
import { configFileOf, imageOf } from '../definition/config-source.js';
import { isAvailable, isHostOf, labelOf, readMemberLines, setupOf } from '../members.js';
import type { ServerFacts, Sharer } from '../server-facts.js';
import { findDataStorage, findStorage, locateFolder } from '../storage.js';
import { appliesVariables } from '../suggest-change.js';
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
      .flatMap((other) => toSharer(other, server) ?? []);
    return { ...server, sharers };
  });
}

/** A predecessor of the server has its host name, even with a wrong id. A sidecar has no name or id of a member. */
function isOtherMember({ name, hostname, networkAliases, env }: RelatedContainer, server: ServerFacts): boolean {
  const hosts = [name, hostname, ...Object.values(networkAliases).flat()];
  const lines = readMemberLines(server);
  if (lines.some(({ host }) => hosts.includes(host) && !isHostOf(server, host))) return true;
  // All containers on the network of the host have its name.
  if (isHostOf(server, hostname) && !('host' in networkAliases)) return false;
  const variable = imageOf(server)?.id ?? '';
  const ownId = server.runtime?.env[variable];
  return ownId !== undefined && env[variable] !== ownId && lines.some(({ id }) => String(id) === env[variable]);
}

const formatCommand = ({ entrypoint = [], command }: RelatedContainer): string => [...entrypoint, ...command].join(' ');

const isRunningTwin = (other: RelatedContainer, own: RelatedContainer | undefined): boolean =>
  own !== undefined && other.isRunning && formatCommand(other) === formatCommand(own);

/** Returns the data folders of another container, if it has the server's configuration file or generates its own. */
function findKnownFolders(other: RelatedContainer, server: ServerFacts): readonly string[] | undefined {
  const file = configFileOf(server) ?? '';
  const { source } = findStorage(server, file);
  if (source !== undefined && source === locateFolder(other, file).source) return setupOf(server)?.dataFolders;
  if (!appliesVariables(server) || !generatesFile(IMAGES.official, file, other)) return undefined;
  return FOLDER_VARIABLES.flatMap((name) => other.env[name] ?? []);
}

function toSharer(other: RelatedContainer, server: ServerFacts): Sharer | undefined {
  const ownFolders = setupOf(server)?.dataFolders ?? [];
  const ownSources = ownFolders.flatMap((folder) => findStorage(server, folder).source ?? []);
  const knownFolders = findKnownFolders(other, server);
  const sources = (knownFolders ?? ownFolders).map((folder) => locateFolder(other, folder).source);
  if (!ownSources.some((source) => sources.includes(source))) return undefined;
  const { name, isRunning } = other;
  return { name, isRunning, isOtherMember: isOtherMember(other, server), isAssumed: knownFolders === undefined };
}
