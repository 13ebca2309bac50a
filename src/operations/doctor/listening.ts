/** Suggests how a container with several addresses becomes reachable for its peers. Pure. */
import { advice, type Suggestion } from '../../runtime/text/suggestion.js';
import { isWildcardHost } from '../../zookeeper/index.js';
import { findActualId, readMemberLines, setupOf } from './members.js';
import type { ServerFacts } from './server-facts.js';
import { describeDefinition, suggestSetting } from './suggest-change.js';

const LISTEN_ON_ALL = 'quorumListenOnAllIPs';

export const suggestListeningOnAll = (server: ServerFacts): Suggestion => suggestSetting(server, LISTEN_ON_ALL, 'true');

function listensOnAll(server: ServerFacts): boolean {
  const own = readMemberLines(server).find(({ id }) => id === findActualId(server));
  return isWildcardHost(own?.host) || setupOf(server)?.settings.get(LISTEN_ON_ALL) === 'true';
}

/**
 * Returns the steps around a command that connects a container to a network. If it has another one, its name gets two
 * addresses, and the server would listen for its peers on either.
 */
export function suggestConnecting(server: ServerFacts, connect: Suggestion): Suggestion[] {
  if (!server.runtime?.container?.networks?.length) return [connect];
  const lasting = advice`Connect it now, and add the network to ${describeDefinition(server)}: ${connect}`;
  return listensOnAll(server) ? [lasting] : [suggestListeningOnAll(server), lasting];
}
