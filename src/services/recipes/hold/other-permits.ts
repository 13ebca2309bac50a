/**
 * Checks whether all users of a semaphore use the same number of permits. ZooKeeper does not store that number: each
 * client applies its own limit. The limit is visible only if a holder writes it into the data of its lease.
 */
import { readPermits } from '../../../servers/sessions/index.js';
import { joinPath, nodeName, parentPath, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { leasesOf } from './contender-kind.js';

/** The maximum number of leases to read. One holder with a different number of permits is enough for a warning. */
const MAX_LEASES_READ = 20;

/** Returns the number of permits that another holder declares, if it differs from `permits`. */
export async function findOtherPermits(
  session: ZooKeeperSession,
  lease: string,
  permits: number,
): Promise<number | undefined> {
  const leases = parentPath(lease) ?? '/';
  const { children } = await session.children(leases);
  const others = leasesOf(children).filter((name) => name !== nodeName(lease));
  const results = await Promise.allSettled(
    others.slice(0, MAX_LEASES_READ).map((name) => session.get(joinPath(leases, name))),
  );
  const readLeases = results.filter((result) => result.status === 'fulfilled');
  const declaredPermits = readLeases.flatMap(({ value }) => readPermits(value.data) ?? []);
  return declaredPermits.find((count) => count !== permits);
}
