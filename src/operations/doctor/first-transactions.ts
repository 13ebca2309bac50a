/** Reads from the oldest transactions of the servers whether their data has started from nothing. Pure. */
import { ifAvailable } from '../../servers/access/index.js';
import { findOldestTransaction, isFirstTransaction, type Inventory } from '../../zookeeper/files/index.js';
import { hasEmptyTree } from './members.js';
import type { ServerFacts } from './server-facts.js';

export const listOldestTransactions = (servers: readonly ServerFacts[]): NonNullable<Inventory['origin']>[] =>
  servers.flatMap(({ files }) => {
    const copy = ifAvailable(files?.copy);
    return (copy && findOldestTransaction(copy.inventory)) ?? [];
  });

/** A server that got its data from another one, or from a restore, has not logged the first of all transactions. */
export const startsFromNothing = (servers: readonly ServerFacts[]): boolean =>
  servers.every(hasEmptyTree) || listOldestTransactions(servers).some(({ zxid }) => isFirstTransaction(zxid));
