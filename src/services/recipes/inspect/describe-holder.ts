/** Builds a short description of a lock holder from the data of its node. Waiting contenders print it. */
import { hasReason } from '../../../errors.js';
import { readDeclaration, type DeclaredOwner } from '../../../servers/sessions/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { shortenName, withJob } from './contender.js';

function describeProcess({ container, host, pid }: DeclaredOwner): string {
  if (container === null) return `process ${pid ?? '?'} on ${host ?? '?'}`;
  // By default the host name of a container is its id, so it adds nothing.
  const hasOwnHostName = host !== null && !container.startsWith(host);
  return `process ${pid ?? '?'} in container ${container.slice(0, 12)}${hasOwnHostName ? ` (${host})` : ''}`;
}

/** Returns a short description of the holder, even if its node is missing or unreadable. */
export async function describeHolder(session: ZooKeeperSession, node: string): Promise<string> {
  try {
    const { data, stat } = await session.get(node);
    const owner = readDeclaration(data);
    const text = data.toString().trim();
    const isPrintable = text !== '' && !/\p{Cc}|\uFFFD/u.test(text);
    if (!owner) return isPrintable ? `"${shortenName(text)}"` : `session ${stat.ephemeralOwner ?? 'none'}`;
    return withJob(describeProcess(owner), owner);
  } catch (error) {
    if (hasReason(error, 'no-node')) return 'another process';
    if (hasReason(error, 'no-auth')) return 'a process whose znode cannot be read';
    throw error;
  }
}
