/** Searches the engine for the data that servers have started without, and for other users of their volumes. */
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { Address } from '../../../zookeeper/index.js';
import { listUserContainers, searchEngine } from '../../data/index.js';
import { isAvailable, labelOf } from '../members.js';
import { selectServersWithoutData } from '../missing-data.js';
import { findReplacements, findSync } from '../replaced-logs.js';
import type { ServerFacts } from '../server-facts.js';
import { findDataStorage } from '../storage.js';
import type { ExaminationContext } from './examine-server.js';

/** Finds the other containers that a repair of a server's files would affect. */
export async function examineSharers(
  servers: readonly ServerFacts[],
  { queryEngine }: Pick<ExaminationContext, 'queryEngine'>,
): Promise<readonly ServerFacts[]> {
  const mayNeedRepair = servers.some((server) => !isAvailable(server) && findDataStorage(server));
  if (!mayNeedRepair || servers.some(({ runtime }) => runtime?.ensemble !== undefined)) return servers;
  const containers = (await queryEngine(listUserContainers)) ?? [];
  const others = containers.filter(({ name, state }) => state === 'running' && !servers.map(labelOf).includes(name));
  return servers.map((server) => {
    const volumes = Object.values(findDataStorage(server) ?? {}).map(({ volume }) => volume);
    const sharers = others
      .filter(({ image }) => image === server.runtime?.container?.image)
      .filter((other) => Object.values(other.volumes).some((volume) => volumes.includes(volume)));
    return { ...server, volumeSharers: sharers.map(({ name }) => name) };
  });
}

/** Makes no call to the engine if the data of the servers is complete. */
export async function examineVolumes(
  servers: readonly ServerFacts[],
  addressOf: (name: string) => Address,
  { queryEngine }: Pick<ExaminationContext, 'queryEngine'>,
): Promise<readonly ServerFacts[]> {
  const replacements = findReplacements(servers);
  const withoutLogs = findSync(replacements) === 'likely' ? [] : replacements.map(({ server }) => server);
  const searched = [...new Set([...selectServersWithoutData(servers), ...withoutLogs])];
  if (searched.length === 0) return servers;
  const requests = searched.map(({ name, runtime }) => ({ address: addressOf(name), container: runtime?.name }));
  const results = await queryEngine((engine) =>
    searchEngine(engine, requests).catch(ignoreError('No location of the data is named')),
  );
  return servers.map((server) => ({ ...server, foundData: results?.[searched.indexOf(server)] }));
}
