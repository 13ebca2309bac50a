/** The feed for a single znode. */
import { dataDocument, renderHex } from '../../cli/render/znode/znode.js';
import { messageOf } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { readDeclaration, readOwnersOf, type LookupContext } from '../../servers/sessions/index.js';
import { decompress } from '../../znodes/index.js';
import { checkPath, formatAclEntry, type NodeData } from '../../zookeeper/index.js';
import { ChangeCounter, poll, type FeedContext } from './feed.js';
import { isDataHidden, isHidden } from '../secret-filter.js';

const MAX_HEX_BYTES = 65_536;

async function describeNode(path: string, read: NodeData, lookup: LookupContext, context: FeedContext) {
  const { data, stat } = read;
  const [{ acl }, isHiddenNow] = await Promise.all([
    lookup.session.getAcl(path),
    isHidden(lookup.session, path, context),
  ]);
  // If the ACL was opened after the read, the emptied data must not be taken for the real data.
  const isSecret = isHiddenNow || isDataHidden(read);
  const declaration = isSecret ? null : readDeclaration(data);
  const findOwner = async (sessionId: string) => {
    const ownerOf = await readOwnersOf(lookup, [{ session: sessionId, declared: declaration }]);
    return ownerOf(sessionId, declaration);
  };
  return {
    stat,
    acl: acl.map(formatAclEntry),
    owner: stat.ephemeralOwner === null ? null : await findOwner(stat.ephemeralOwner),
    content: isSecret ? null : describeData(path, data, lookup),
  };
}

function describeData(path: string, stored: Buffer, { warn }: LookupContext) {
  let data = stored;
  try {
    data = decompress(path, stored).data;
  } catch (error) {
    warn(messageOf(error));
  }
  const { data: text, base64 } = dataDocument(data);
  const hexLines = [...renderHex(stored.subarray(0, MAX_HEX_BYTES))];
  if (stored.length > MAX_HEX_BYTES) hexLines.push('…');
  return {
    text,
    base64,
    hex: hexLines.join('\n'),
    isCompressed: data !== stored,
  };
}

export const nodeFeed = {
  command: (path: string) => cmd`zkd znode get ${path} --pretty`,
  async *follow(path: string, context: FeedContext) {
    const changes = new ChangeCounter();
    const lookup = await context.openLookup();
    const { session } = lookup;
    const read = async () => {
      if (!changes.isWatching) {
        const { watch } = await session.watchNode(checkPath(path));
        changes.follow(watch);
      }
      if (!(await session.exists(path))) return null;
      return describeNode(path, await session.get(path), lookup, context);
    };
    // This also polls, because a new ACL or child does not trigger the watch.
    yield* poll(read, { signal: context.signal, intervalMs: 2000, revision: changes.revision });
  },
};
