/** Searches the engine for the data that servers have started without. */
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { Address } from '../../../zookeeper/index.js';
import { readVolumeTimes, searchEngine } from '../../data/index.js';
import { serviceOf } from '../definition/config-source.js';
import { selectServersWithoutData } from '../missing-data.js';
import { findReplacements, findSync } from '../replaced-logs.js';
import type { ServerFacts } from '../server-facts.js';
import { findDataStorage, listVolatileFolders } from '../storage.js';
import type { ExaminationContext } from './examine-server.js';

/** Returns whether a step may copy the data of a server that still has it to a new volume. */
function mayNeedNewVolume(server: ServerFacts): boolean {
  const { data, logs } = findDataStorage(server) ?? {};
  if (logs?.isAnonymous && !data?.isAnonymous) return true;
  return serviceOf(server) !== undefined && listVolatileFolders(server).length > 0;
}

async function examineVolumeTimes(
  servers: readonly ServerFacts[],
  { queryEngine }: Pick<ExaminationContext, 'queryEngine'>,
): Promise<readonly ServerFacts[]> {
  const isDataMissing = selectServersWithoutData(servers).some(({ runtime }) => runtime?.container);
  if (!isDataMissing && !servers.some(mayNeedNewVolume)) return servers;
  const volumeTimes = await queryEngine(readVolumeTimes);
  return servers.map((server) => ({ ...server, volumeTimes }));
}

/** Mounts no volume if the data of the servers is complete. */
export async function examineVolumes(
  examined: readonly ServerFacts[],
  addressOf: (name: string) => Address,
  { queryEngine }: Pick<ExaminationContext, 'queryEngine'>,
): Promise<readonly ServerFacts[]> {
  const servers = await examineVolumeTimes(examined, { queryEngine });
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
