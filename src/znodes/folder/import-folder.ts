/** Imports a folder into ZooKeeper: each file becomes a znode. */
import { readFile } from 'node:fs/promises';
import { messageOf, ZkdError } from '../../errors.js';
import { MIB } from '../../runtime/bytes.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import {
  checkDepth,
  joinPath,
  NULL_DATA,
  OPEN_ACL,
  requestSize,
  type AclEntry,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { AclInheritance, inheritAcl } from '../transfer/inherit-acl.js';
import { planTreeWrite, type TreeWritePlan, type WriteRequest, type WriteSource } from '../transfer/plan-write.js';
import { EMPTY_OR_NULL } from '../transfer/record-format.js';
import { reservedPathError } from '../transfer/write-tree-errors.js';
import type { PlannedRecord } from '../transfer/write-tree-options.js';
import { CONCURRENCY } from '../tree/pace.js';
import { absolutePath, isReserved } from '../tree/tree-path.js';
import { rejectProblems, type DataFile, type FolderEntry, type FolderScan } from './scan-folder.js';

/** Larger requests are not tried out, because no server is configured to accept them. */
const MAX_PROBED_BYTES = 64 * MIB;

interface SizedFile {
  readonly file: DataFile;
  readonly requestBytes: number;
}

type Acl = readonly AclEntry[];

interface FolderRequest extends WriteRequest {
  /** The ACL of the new znodes. By default, each inherits that of its parent. */
  readonly acl?: Acl | undefined;
}

/**
 * Plans to write a scanned folder to `target`. Existing znodes keep their ACLs, and also their data if their folder has
 * no data file. A mirror keeps the znodes of hidden files.
 */
export async function planFolderImport(
  session: ZooKeeperSession,
  { entries, hidden }: FolderScan,
  target: string,
  request: FolderRequest,
): Promise<TreeWritePlan> {
  const acl = request.ignoreAcl === true ? OPEN_ACL : request.acl;
  const acls = new Map<string, Acl>();
  const inheritance = new AclInheritance(session, { acceptsAcl: true, mayExist: true });
  await forEachConcurrently(entries, CONCURRENCY, async ({ path }) => {
    request.signal?.throwIfAborted();
    acls.set(path, acl ?? (await inheritance.aclOf(absolutePath(target, path))));
  });
  const source: WriteSource = {
    readRecords: () => readRecords(entries, acls),
    parentAcl: (path) => inheritAcl(session, path, { fallback: acl, acceptsAcl: true }),
    excluded: new Set(hidden.map((path) => absolutePath(target, path))),
  };
  return planTreeWrite(source, { session, path: target }, request);
}

/** Rejects if the servers would not accept all files of the folder. */
export async function checkFolderFits(
  session: ZooKeeperSession,
  { entries }: FolderScan,
  target: string,
): Promise<void> {
  const files: SizedFile[] = [];
  for (const { path, file } of entries) {
    const targetPath = absolutePath(target, path);
    if (isReserved(targetPath, session)) throw reservedPathError(targetPath);
    checkDepth(targetPath, session.chroot);
    const overhead = requestSize(joinPath(session.chroot ?? '/', targetPath), NULL_DATA);
    if (file) files.push({ file, requestBytes: overhead + file.size });
  }
  const oversized = await findOversized(session, files);
  rejectProblems(
    oversized.map(({ file }) => ({
      file: file.name,
      message: `its ${file.size} bytes are more than the servers accept (jute.maxbuffer)`,
    })),
  );
}

/** Finds the files that are too large, with a binary search, because each size that is tried costs a connection. */
async function findOversized(session: ZooKeeperSession, files: readonly SizedFile[]): Promise<SizedFile[]> {
  const largestFirst = files.toSorted((a, b) => b.requestBytes - a.requestBytes);
  let rejectedCount = 0;
  let firstAccepted = largestFirst.length;
  // Start with the largest file, which usually fits.
  for (let index = 0; rejectedCount < firstAccepted; index = Math.floor((rejectedCount + firstAccepted) / 2)) {
    const bytes = largestFirst[index]?.requestBytes ?? 0;
    if (bytes <= MAX_PROBED_BYTES && (await session.acceptsRequestSize(bytes))) firstAccepted = index;
    else rejectedCount = index + 1;
  }
  return largestFirst.slice(0, rejectedCount);
}

async function* readRecords(
  entries: readonly FolderEntry[],
  acls: ReadonlyMap<string, Acl>,
): AsyncGenerator<PlannedRecord, void, undefined> {
  for (const { path, file } of entries) {
    const data = file ? await readData(file) : NULL_DATA;
    yield { path, data, isDataKept: !file, acl: acls.get(path) ?? null, kind: 'persistent', ttlMs: null, stat: null };
  }
}

async function readData({ name, realPath }: DataFile): Promise<Buffer> {
  try {
    const data = await readFile(realPath);
    return data.length === 0 ? EMPTY_OR_NULL : data;
  } catch (error) {
    throw new ZkdError('failure', `The import stopped, because "${name}" cannot be read: ${messageOf(error)}`, {
      cause: error,
      suggestions: ['Run the same command again: it continues where it stopped'],
    });
  }
}
