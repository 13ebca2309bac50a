/** Corrects the log of a member that reports a duplicate id because it has connected to itself. Pure. */
import type { LogGroup } from '../../../servers/server-log/catalog/index.js';
import { LOG_PATTERNS } from '../../../servers/server-log/index.js';
import type { Facts } from '../facts.js';
import { hasDistinctIds, listWildcardPeers } from '../members.js';
import type { ServerFacts } from '../server-facts.js';

const PATTERNS = LOG_PATTERNS.filter(({ kind }) => kind === 'duplicate-id');
const EXPLANATION = 'the server has connected to itself, because its member list has 0.0.0.0 for another member';

export const dialsItself = (server: ServerFacts, facts: Facts): boolean =>
  listWildcardPeers(server).length > 0 && hasDistinctIds(facts);

export function explainOwnId(group: LogGroup): LogGroup {
  const isOwnId = PATTERNS.some(({ regex }) => regex.test(group.message));
  return isOwnId ? { ...group, explanation: EXPLANATION, fix: undefined } : group;
}
