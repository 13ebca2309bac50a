/** Builds a short description of a lock holder from the data of its node. Waiting contenders print it. */
import { hasReason } from '../../../errors.js';
import { readDeclaration, type DeclaredOwner } from '../../../servers/sessions/index.js';
import { joinPath, parentPath, unlessMissing, type NodeData, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { shortenName, withJob, type MinimumHold } from './contender.js';
import { MINIMUM_HOLD_NODE, readMinimumHold, waitsForMinimumHold } from './minimum-hold-node.js';

function describeProcess({ container, host, pid }: DeclaredOwner): string {
  if (container === null) return `process ${pid ?? '?'} on ${host ?? '?'}`;
  // By default the host name of a container is its id, so it adds nothing.
  const hasOwnHostName = host !== null && !container.startsWith(host);
  return `process ${pid ?? '?'} in container ${container.slice(0, 12)}${hasOwnHostName ? ` (${host})` : ''}`;
}

/** Returns the minimum hold for which the first contender is waiting, if there is one. */
async function findAwaitedHold(
  session: ZooKeeperSession,
  node: string,
  contender: NodeData,
): Promise<MinimumHold | undefined> {
  const holdPath = joinPath(parentPath(node) ?? '/', MINIMUM_HOLD_NODE);
  const holdNode = await unlessMissing(session.get(holdPath), 'no-auth');
  if (!holdNode || !waitsForMinimumHold(contender, holdNode)) return undefined;
  const hold = readMinimumHold(holdPath, holdNode);
  return hold && Date.parse(hold.until) > Date.now() ? hold : undefined;
}

/** Returns a short description of the holder, even if its node is missing or unreadable. */
export async function describeHolder(session: ZooKeeperSession, node: string): Promise<string> {
  try {
    const contender = await session.get(node);
    const { data, stat } = contender;
    const owner = readDeclaration(data);
    const text = data.toString().trim();
    const isPrintable = text !== '' && !/\p{Cc}|\uFFFD/u.test(text);
    if (!owner) return isPrintable ? `"${shortenName(text)}"` : `session ${stat.ephemeralOwner ?? 'none'}`;
    const hold = await findAwaitedHold(session, node, contender);
    if (hold) return withJob(`--at-least of the last run until ${hold.until}`, hold.declared);
    const job = owner.jobContainer === undefined ? '' : `container "${owner.jobContainer}" of `;
    return withJob(`${job}${describeProcess(owner)}`, owner);
  } catch (error) {
    if (hasReason(error, 'no-node')) return 'another process';
    if (hasReason(error, 'no-auth')) return 'a process whose znode cannot be read';
    throw error;
  }
}
