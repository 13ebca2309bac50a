/** What hosts and Kubernetes share about machines that cannot be reached, and about their replacements. Pure. */
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { ifAvailable, type Machine } from '../../servers/access/index.js';
import { maxZxid, zxidsOf } from '../../zookeeper/files/index.js';
import type { Facts } from './facts.js';
import { isResponding } from './members.js';
import type { ServerFacts } from './server-facts.js';

type Steps = (lost: readonly ServerFacts[], facts: Facts) => readonly Suggestion[];

/** The steps of one platform for machines that are lost for good. Each list starts with that condition. */
export interface Replacement {
  readonly withQuorum: Steps;
  readonly withoutQuorum: Steps;
  readonly withoutSurvivor: Steps;
}

export const MAY_MISS_WRITES = 'The remaining data may lack the last writes';

/** Returns the host or node of a server that does not respond, if that machine cannot be reached either. */
export function findUnreachableMachine(server: ServerFacts): Machine | undefined {
  if (isResponding(server)) return undefined;
  const { process, log } = server.unavailable;
  return process?.machine ?? log?.machine;
}

/** Returns whether zkd has read the folders of a server, and found no transaction. */
export function hasNoData({ files }: ServerFacts): boolean {
  const copy = ifAvailable(files?.copy);
  return copy !== undefined && maxZxid(zxidsOf(copy.inventory)) === 0n;
}
