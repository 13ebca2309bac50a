/** Builds a short description of a lock holder from the data of its node. Waiting contenders print it. */
import { hasReason } from '../../../errors.js';
import { readDeclaration } from '../../../servers/sessions/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';

const MAX_NAME_LENGTH = 60;

/** Returns a short description of the holder, even if its node is missing or unreadable. */
export async function describeHolder(session: ZooKeeperSession, node: string): Promise<string> {
  try {
    const { data, stat } = await session.get(node);
    const owner = readDeclaration(data);
    const text = data.toString().trim();
    const isPrintable = text !== '' && text.length <= MAX_NAME_LENGTH && !/\p{Cc}|\uFFFD/u.test(text);
    if (!owner) return isPrintable ? `"${text}"` : `session ${stat.ephemeralOwner ?? 'none'}`;
    const { container, host, pid } = owner;
    if (container === null) return `process ${pid ?? '?'} on ${host ?? '?'}`;
    // By default the host name of a container is its id, so it adds nothing.
    const hasOwnHostName = host !== null && !container.startsWith(host);
    return `process ${pid ?? '?'} in container ${container.slice(0, 12)}${hasOwnHostName ? ` (${host})` : ''}`;
  } catch (error) {
    if (hasReason(error, 'no-node')) return 'another process';
    if (hasReason(error, 'no-auth')) return 'a process whose znode cannot be read';
    throw error;
  }
}
