/** Finds the transaction logs that recreated containers have left behind on anonymous volumes. */
import { ignoreError } from '../../../runtime/ignore-error.js';
import { findOrphanedLogs } from '../../data/index.js';
import { findReplacement, hasReceived, isSimultaneous, selectPredecessors } from '../replaced-logs.js';
import type { ServerFacts } from '../server-facts.js';
import type { ExaminationContext } from './examine-server.js';

/** A member that has kept its logs passes them on, so the search needs all servers to have lost them. */
export async function examineVolumes(
  servers: readonly ServerFacts[],
  { queryEngine }: ExaminationContext,
): Promise<readonly ServerFacts[]> {
  const voters = servers.filter(({ isVoter }) => isVoter);
  const replacements = voters.flatMap((server) => findReplacement(server) ?? []);
  const image = replacements[0]?.server.runtime?.container?.image;
  if (image === undefined || replacements.length < voters.length || !isSimultaneous(replacements)) return servers;
  const orphans = await queryEngine((engine) =>
    findOrphanedLogs(engine, image).catch(ignoreError('No volume is named')),
  );
  const found = replacements.map((replacement) => ({
    replacement,
    volumes: selectPredecessors(orphans ?? [], replacement),
  }));
  const hasSynced = found.some(({ replacement, volumes: [newest] }) => newest && hasReceived(replacement, newest));
  if (hasSynced) return servers;
  return servers.map((server) => {
    const volumes = found.find(({ replacement }) => replacement.server === server)?.volumes ?? [];
    return volumes.length === 0 ? server : { ...server, orphanedLogs: volumes.map(({ name }) => name) };
  });
}
