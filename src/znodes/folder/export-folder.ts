/** Exports a tree into a folder: a znode with children becomes a folder, and any other znode a file. */
import { realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { hasSystemCode, messageOf, ZkdError } from '../../errors.js';
import { checkCreatable } from '../../runtime/check-writable.js';
import { createFolders } from '../../runtime/folders.js';
import { checkPath, nodeName, type ZooKeeperSession } from '../../zookeeper/index.js';
import { accessDeniedError, Failures, MAX_LISTED_FAILURES, type NodeFailure } from '../tree/failures.js';
import { absolutePath, isReserved, isWithin, relativePath } from '../tree/tree-path.js';
import { walk, type WalkedNode } from '../tree/walk.js';
import { FileConflict, FolderWriter, type FileAction, type FolderWriterOptions } from './folder-writer.js';
import { isHidden } from './layout.js';

export interface FolderExportRequest {
  readonly root: string;
  readonly folder: string;
  readonly ephemerals: boolean;
  readonly signal: AbortSignal;
}

export interface FolderExportResult {
  readonly root: string;
  readonly nodes: number;
  /** Bytes of data. */
  readonly bytes: number;
  /** The number of files for each action. */
  readonly files: Readonly<Record<FileAction, number>>;
}

export interface FolderExportPlan {
  /** The existing files that have other content, relative to the folder. An incomplete export replaces none. */
  readonly overwrites: readonly string[];
  /** Returns the expected result, or rejects as the export would. */
  preview(): FolderExportResult;
  /** Reads the tree again and writes it. Znodes that cannot be written are listed at the end in a `partial` error. */
  apply(): Promise<FolderExportResult>;
}

/** Compares a tree with a folder, which need not exist, and changes nothing. */
export async function planFolderExport(
  session: ZooKeeperSession,
  request: FolderExportRequest,
): Promise<FolderExportPlan> {
  await checkCreatable(request.folder).catch(throwUnwritable);
  const folder = await resolveFolder(request.folder);
  const resolved = { ...request, folder };
  const overwrites = new Set<string>();
  const addOverwrite = (file: string): boolean => {
    overwrites.add(file);
    return true;
  };
  const planned = await writeFolder(session, resolved, { dryRun: true, mayOverwrite: addOverwrite });
  // Otherwise a complete export of an earlier run would become a mixture of two states.
  if (planned.failures.count > 0) overwrites.clear();
  return {
    overwrites: [...overwrites],
    preview: () => finish(planned),
    async apply() {
      await createFolders(folder).catch(throwUnwritable);
      const mayOverwrite = (file: string): boolean => overwrites.has(file);
      const written = await writeFolder(session, resolved, { dryRun: false, mayOverwrite });
      // The failures of the plan are the cause. The files that it has kept are only a consequence.
      return finish(planned.failures.count > 0 ? { ...written, failures: planned.failures } : written);
    },
  };
}

function throwUnwritable(error: unknown): never {
  throw new ZkdError('usage', `The folder cannot be written: ${messageOf(error)}`, { cause: error });
}

/** Returns the absolute path without symbolic links. The folder need not exist. */
async function resolveFolder(folder: string): Promise<string> {
  try {
    return await realpath(folder);
  } catch (error) {
    if (!hasSystemCode(error, 'ENOENT')) throw error;
    const absolute = resolve(folder);
    return join(await resolveFolder(dirname(absolute)), basename(absolute));
  }
}

interface FolderExportOutcome {
  readonly result: FolderExportResult;
  readonly failures: Failures;
  /** The znodes that an import of the folder would omit or add. */
  readonly differences: readonly NodeFailure[];
}

function finish({ result, failures, differences }: FolderExportOutcome): FolderExportResult {
  failures.throwIfAny('exported', result.nodes, { ...result });
  const [first] = differences;
  if (!first) return result;
  throw new ZkdError('partial', `The folder would not import as the same tree. ${first.message}`, {
    details: { ...result, failedCount: differences.length, failed: differences.slice(0, MAX_LISTED_FAILURES) },
    suggestions: ['For an exact copy, export to a file'],
  });
}

async function writeFolder(
  session: ZooKeeperSession,
  { root, folder, ephemerals, signal }: FolderExportRequest,
  options: Omit<FolderWriterOptions, 'onFile'>,
): Promise<FolderExportOutcome> {
  const files = { created: 0, overwritten: 0, unchanged: 0 };
  const result = { root, nodes: 0, bytes: 0, files };
  const failures = new Failures();
  const differences: NodeFailure[] = [];
  const onFile = (action: FileAction): void => {
    files[action] += 1;
  };
  const writer = new FolderWriter(folder, { ...options, onFile });
  const skip = (path: string): boolean => isReserved(path, session) && !isReserved(root, session);
  let lastFailed: string | undefined;
  for await (const node of walk(session, root, { withData: true, skip, signal })) {
    const { path } = node;
    if (node.stat?.kind === 'ephemeral' && !ephemerals) continue;
    const isBelowFailure = lastFailed !== undefined && isWithin(lastFailed, path);
    const error = isBelowFailure ? notExportedError(path, 'its parent was not') : await writeNode(writer, root, node);
    if (error) {
      failures.add(path, error);
      if (!isBelowFailure) lastFailed = path;
      continue;
    }
    if (path !== root && isHidden(nodeName(path)))
      differences.push({ path, message: `An import skips "${path}", because its name starts with a dot` });
    result.nodes += 1;
    result.bytes += node.data?.length ?? 0;
  }
  for (const file of writer.extras) {
    const message = `"${file}" belongs to no znode: remove it, or export to a new folder`;
    differences.push({ path: absolutePath(root, `/${file}`), message });
  }
  return { result, failures, differences };
}

/** Writes one znode. Returns the error if that fails for a reason that does not concern the other znodes. */
async function writeNode(writer: FolderWriter, root: string, node: WalkedNode): Promise<ZkdError | undefined> {
  const { path, data } = node;
  if (node.isDenied || data === null) return accessDeniedError('reading the data', path);
  // The names come from the server. A valid path has no ".." that could lead out of the folder.
  checkPath(path);
  try {
    await writer.write({ path: relativePath(root, path), data, hasChildren: (node.stat?.numChildren ?? 0) > 0 });
    return undefined;
  } catch (error) {
    if (error instanceof FileConflict) return notExportedError(path, error.message);
    throw error;
  }
}

function notExportedError(path: string, reason: string): ZkdError {
  return new ZkdError('conflict', `Znode "${path}" was not exported: ${reason}`, { details: { path } });
}
