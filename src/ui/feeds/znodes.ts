/** The tree, one znode, its history, and searches. */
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
import { checkPath, formatAclEntry, type NodeData, type ZooKeeperSession } from '../../zookeeper/index.js';
import { ChangeCounter, poll, type FeedContext } from './feed.js';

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

/** For the rows on the screen, one path in each line. */
export const rows = {
  command: () => cmd`zkd znode tree /`,
  async *follow(paths: string, { openLookup, signal }: FeedContext) {
    const { session } = await openLookup();
    const describe = async (path: string) => {
      const stat = await session.exists(checkPath(path)).catch(() => null);
      return stat ? [[path, { count: stat.numChildren, kind: stat.kind }] as const] : [];
    };
    yield* poll(async () => (await Promise.all(paths.split('\n', MAX_RESULTS).map(describe))).flat(), {
      signal,
      intervalMs: 1000,
    });
  },
};

/** A configuration may be below any root, so the rule for its keys holds for the whole tree. */
const isHidden = async (session: ZooKeeperSession, path: string, { showsSecrets }: FeedContext): Promise<boolean> =>
  !showsSecrets &&
  (await findSecrets(session, { root: '/', keys: [path], known: new Map([[path, { path }]]) })).size > 0;

async function describeNode(path: string, { data, stat }: NodeData, lookup: LookupContext, context: FeedContext) {
  const [{ acl }, hidden] = await Promise.all([lookup.session.getAcl(path), isHidden(lookup.session, path, context)]);
  const declared = hidden ? null : readDeclaration(data);
  return {
    stat,
    // A password can be guessed from its hash.
    acl: acl.map((entry) =>
      formatAclEntry(entry.scheme === 'digest' ? { ...entry, id: entry.id.replace(/:.*/, ':…') } : entry),
    ),
    owner:
      stat.ephemeralOwner === null ? null : (await readOwners(lookup, [declared])).of(stat.ephemeralOwner, declared),
    content: hidden ? null : describeData(path, data, lookup),
  };
}

function describeData(path: string, stored: Buffer, { warn }: LookupContext) {
  let data = stored;
  try {
    ({ data } = decompress(path, stored));
  } catch (error) {
    warn(messageOf(error));
  }
  const text = dataDocument(data).data;
  return {
    text,
    json: /^\s*[[{]/.test(text ?? '') ? renderPretty(data).join('\n') : null,
    hex: [...renderHex(stored.subarray(0, MAX_HEX_BYTES)), ...(stored.length > MAX_HEX_BYTES ? ['…'] : [])].join('\n'),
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
      if (!changes.isWatching) changes.follow((await session.watchNode(checkPath(path))).watch);
      return (await session.exists(path)) && describeNode(path, await session.get(path), lookup, context);
    };
    // A new ACL or child fires no watch.
    yield* poll(read, { signal: context.signal, intervalMs: 2000, revision: changes.revision });
  },
};

export const history = {
  command: (path: string) => cmd`zkd znode history ${path}`,
  async *follow(path: string, { own, probe, signal, engine, openLookup }: FeedContext) {
    const lookup = await openLookup();
    const { warn } = lookup;
    const observer = { start() {}, end() {}, update() {}, warn };
    yield await withCleanUp(async (defer) => {
      const { source } = await openData(ensembleOrigin(own?.name), ['datalog'], {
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
      if (last.length === MAX_RESULTS) warn(`these are the last ${MAX_RESULTS} changes`);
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
        if (paths.push(path) < MAX_RESULTS) continue;
        warn(`these are the first ${MAX_RESULTS}`);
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
