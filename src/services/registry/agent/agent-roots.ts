/** Finds the registries that the agents of an engine have used. */
import { hasCode } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { isValidPath, joinPath, listChildNames, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { decodeName, encodeName } from '../records/registry-paths.js';
import { AGENTS_PATH } from './leader-lease.js';

/** Returns the roots for which an agent of this engine runs, or has run. */
export async function listAgentRoots(session: ZooKeeperSession, engineId: string): Promise<string[]> {
  const only = (error: unknown): boolean => hasCode(error, 'denied');
  const nodes = await listChildNames(session, joinPath(AGENTS_PATH, encodeName(engineId))).catch(
    ignoreError('The labels name most roots', { only, fallback: [] }),
  );
  return nodes.map(decodeName).filter(isValidPath);
}
