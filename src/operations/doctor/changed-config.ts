/** Tells what a server runs with from what has been written to its zoo.cfg since its start. Pure. */
import { normalizeHost } from '../../servers/member-lists/index.js';
import type { ListedServer, ServerList } from '../../zookeeper/index.js';
import type { ServerFacts } from './server-facts.js';

/** The age of a file is known in whole seconds. */
const AGE_TOLERANCE_MS = 2000;

/** Returns whether zoo.cfg is newer than the process. Its content may still be the same. */
export function hasNewerConfig({ processFacts, settings, runtime }: ServerFacts): boolean {
  // ZooKeeper itself rewrites the files of a dynamic configuration, and zkd those of its own members.
  if (settings.has('dynamicConfigFile') || runtime?.ensemble !== undefined) return false;
  return (processFacts?.configAgeMs ?? Infinity) + AGE_TOLERANCE_MS < (processFacts?.process?.ageMs ?? 0);
}

/** Returns whether the server has responded to `conf`. */
export const reportsSettings = ({ settings }: ServerFacts): boolean => settings.has('serverId');

const addressOf = ({ host = '', quorumPort, electionPort }: ListedServer): string =>
  [normalizeHost(host), quorumPort, electionPort].join(':');

/** Returns the lines of zoo.cfg for which the running server reports another address. */
export function findPendingLines(server: ServerFacts): ServerList {
  if (!hasNewerConfig(server)) return new Map();
  const pending = [...(server.processFacts?.members ?? [])].filter(([id, line]) => {
    const reported = server.reportedMembers?.get(id);
    return reported?.host !== undefined && addressOf(reported) !== addressOf(line);
  });
  return new Map(pending);
}

export const suggestRestarts = (names: readonly string[]): string =>
  `While all members are running, restart ${names.join(', ')}${names.length > 1 ? ', one at a time and the leader last' : ''}`;
