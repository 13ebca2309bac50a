/** Searches the engine for the data of servers that have started without it, or without their logs. */
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { Address } from '../../../zookeeper/index.js';
import { searchEngine, type FoundData } from '../../data/index.js';
import { selectServersWithoutData } from '../missing-data.js';
import { findReplacements, selectPredecessors, type Replacement } from '../replaced-logs.js';
import type { ServerFacts } from '../server-facts.js';
import type { ExaminationContext } from './examine-server.js';

/** Makes no call to the engine if the data of the servers is complete. */
export async function examineVolumes(
  servers: readonly ServerFacts[],
  addressOf: (name: string) => Address,
  { queryEngine }: Pick<ExaminationContext, 'queryEngine'>,
): Promise<readonly ServerFacts[]> {
  const replacements = findReplacements(servers);
  const searched = [...new Set([...selectServersWithoutData(servers), ...replacements.map(({ server }) => server)])];
  if (searched.length === 0) return servers;
  const requests = searched.map(({ name, runtime }) => ({ address: addressOf(name), container: runtime?.name }));
  const results = await queryEngine((engine) =>
    searchEngine(engine, requests).catch(ignoreError('No location of the data is named')),
  );
  return servers.map((server) => {
    const foundData = results?.[searched.indexOf(server)];
    const replacement = replacements.find((candidate) => candidate.server === server);
    return { ...server, foundData, orphanedLogs: foundData && replacement && findOrphanedLogs(foundData, replacement) };
  });
}

function findOrphanedLogs(found: FoundData, replacement: Replacement): string[] | undefined {
  const volumes = selectPredecessors(found, replacement).map(({ volume }) => volume);
  return volumes.length > 0 ? volumes : undefined;
}
