/** The feeds for the tree, a single znode, its history, and searches. */
import { History, openData, withProgress, type HistoryEntry } from '../../backup/index.js';
import { ensembleOrigin } from '../../cli/flags/data-origin.js';
import { historyDocument } from '../../cli/render/history.js';
import { dataDocument, renderHex, renderPretty } from '../../cli/render/znode.js';
import { findSecrets } from '../../configuration/index.js';
import { hasCode, messageOf } from '../../errors.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { readDeclaration, readOwners, type LookupContext } from '../../sessions/index.js';
import { decompress, findNodes } from '../../znodes/index.js';
import {
  checkPath,
  formatAclEntry,
  type AclEntry,
  type NodeData,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { ChangeCounter, poll, type FeedContext } from './feed.js';
import { ignoreError } from '../../runtime/ignore-error.js';

const MAX_RESULTS = 200;
const MAX_HEX_BYTES = 65_536;

export const children = {
  command: (path: string) => cmd`zkd znode ls ${path}`,
  async *follow(path: string, { openLookup, signal }: FeedContext) {
    const changes = new ChangeCounter();
    const { session } = await openLookup();
    const read = async (): Promise<readonly string[]> => {
      const found = await session.watchChildren(checkPath(path));
      changes.follow(found.watch);
      return found.children;
    };
    yield* poll(read, { signal, intervalMs: Infinity, revision: changes.revision });
  },
};

/** The child count and kind of each visible row of the tree. The argument has one path per line. */
export const rows = {
  command: () => cmd`zkd znode tree /`,
  async *follow(paths: string, { openLookup, signal }: FeedContext) {
    const { session } = await openLookup();
    const summarize = async (path: string) => {
      const stat = await session
        .exists(checkPath(path))
        .catch(ignoreError('A row can be shown without its child count', { fallback: null }));
      return stat ? [[path, { count: stat.numChildren, kind: stat.kind }] as const] : [];
    };
    const read = async () => {
      const summaries = await Promise.all(paths.split('\n', MAX_RESULTS).map(summarize));
      return summaries.flat();
    };
    yield* poll(read, { signal, intervalMs: 1000 });
  },
};

/**
 * Whether the data of a znode is hidden as a secret, because not everyone can read the znode or one of its ancestors.
 * This rule for secret keys applies to the entire tree, because a configuration can be below any root.
 */
async function isHidden(session: ZooKeeperSession, path: string, { showsSecrets }: FeedContext): Promise<boolean> {
  if (showsSecrets) return false;
  const secrets = await findSecrets(session, { root: '/', keys: [path], known: new Map([[path, { path }]]) });
  return secrets.size > 0;
}

/** Removes the hash from a digest entry, because the password could be guessed from it. */
const withoutPasswordHash = (entry: AclEntry): AclEntry =>
  entry.scheme === 'digest' ? { ...entry, id: entry.id.replace(/:.*/, ':…') } : entry;

async function describeNode(path: string, { data, stat }: NodeData, lookup: LookupContext, context: FeedContext) {
  const [{ acl }, isSecret] = await Promise.all([lookup.session.getAcl(path), isHidden(lookup.session, path, context)]);
  const declaration = isSecret ? null : readDeclaration(data);
  const findOwner = async (sessionId: string) => {
    const owners = await readOwners(lookup, [declaration]);
    return owners.of(sessionId, declaration);
  };
  return {
    stat,
    acl: acl.map((entry) => formatAclEntry(withoutPasswordHash(entry))),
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
  const text = dataDocument(data).data;
  const looksLikeJson = /^\s*[[{]/.test(text ?? '');
  const hexLines = [...renderHex(stored.subarray(0, MAX_HEX_BYTES))];
  if (stored.length > MAX_HEX_BYTES) hexLines.push('…');
  return {
    text,
    json: looksLikeJson ? renderPretty(data).join('\n') : null,
    hex: hexLines.join('\n'),
    isCompressed: data !== stored,
  };
}

export const node = {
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

export const history = {
  command: (path: string) => cmd`zkd znode history ${path}`,
  async *follow(path: string, { managedCluster, probe, signal, engine, openLookup }: FeedContext) {
    const lookup = await openLookup();
    const { warn } = lookup;
    const observer = { start() {}, end() {}, update() {}, warn };
    yield await withCleanUp(async (defer) => {
      const { source } = await openData(ensembleOrigin(managedCluster?.name), ['datalog'], {
        probe,
        signal,
        observer,
        defer,
        openEngine: engine,
      });
      let last: HistoryEntry[] = [];
      const reading = new History({ path: checkPath(path), recursive: false }).read(
        withProgress(source, signal, () => undefined),
        ({ message }) => warn(message),
      );
      for await (const entries of reading) last = [...last, ...entries].slice(-MAX_RESULTS);
      if (last.length === MAX_RESULTS) warn(`Only the last ${MAX_RESULTS} changes are shown`);
      const owners = await readOwners(lookup, []);
      return last.reverse().map((entry) => historyDocument(entry, false, owners));
    });
  },
};

const escapeRegExp = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

const createSearchFeed = (field: 'name' | 'data') => ({
  command: (text: string) => cmd`zkd znode find / --${field} ${escapeRegExp(text)}`,
  async *follow(text: string, context: FeedContext) {
    const { session, warn } = await context.openLookup();
    const paths: string[] = [];
    try {
      for await (const { path } of findNodes(session, '/', { [field]: new RegExp(escapeRegExp(text)) }, context)) {
        if (field === 'data' && (await isHidden(session, path, context))) continue;
        paths.push(path);
        if (paths.length < MAX_RESULTS) continue;
        warn(`Only the first ${MAX_RESULTS} matches are shown`);
        break;
      }
    } catch (error) {
      if (!hasCode(error, 'partial')) throw error;
      warn(messageOf(error));
    }
    yield paths;
  },
});

export const findName = createSearchFeed('name');
export const findData = createSearchFeed('data');
