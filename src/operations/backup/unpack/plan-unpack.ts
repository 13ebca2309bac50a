/** Writes prepared data into the folders from which a server starts. */
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { hasSystemCode, messageOf, ZkdError } from '../../../errors.js';
import type { ChangePlan } from '../../../runtime/change.js';
import { checkCreatable } from '../../../runtime/check-writable.js';
import { createFolders } from '../../../runtime/folders.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { createRestoreLog, VERSION_FOLDER, type Folder } from '../../../zookeeper/files/index.js';
import type { SourceContext } from '../../data/index.js';
import { listWithoutDigests } from '../verify-restore.js';
import { prepareData, type DataSummary, type PreparationRequest, type PreparedData } from './prepare-data.js';

/** The `dataDir` and the `dataLogDir`, which may be the same. */
type Destination = Readonly<Record<Folder, string>>;

/** The files are written under this name, so that no server starts from a part of them. */
const PARTIAL_FOLDER = `${VERSION_FOLDER}.partial`;

/** Checks the folders and the data. Rejects with `conflict` if a folder is not empty. */
export async function planUnpack(
  request: PreparationRequest,
  to: Destination,
  context: SourceContext,
): Promise<ChangePlan<DataSummary>> {
  for (const folder of distinctFolders(to)) await checkEmpty(folder);
  const prepared = await prepareData(request, context);
  // This command changes no server, so the user needs no time to cancel it.
  for (const warning of prepared.warnings) context.observer.warn(warning);
  return {
    preview: () => prepared.summary,
    async apply() {
      await writeFolders(prepared, to, context.signal);
      return prepared.summary;
    },
  };
}

/** The logs come first, because a server rejects logs without a snapshot, but would serve a snapshot without logs. */
const distinctFolders = ({ data, datalog }: Destination): string[] => [...new Set([resolve(datalog), resolve(data)])];

async function checkEmpty(folder: string): Promise<void> {
  await checkCreatable(folder).catch((cause: unknown) => {
    throw new ZkdError('usage', `Cannot write to "${folder}": ${messageOf(cause)}`, { cause });
  });
  const only = (error: unknown): boolean => hasSystemCode(error, 'ENOENT');
  const names = await readdir(folder).catch(ignoreError('A missing folder is created', { only }));
  const name = names?.find((entry) => entry !== 'lost+found');
  if (name === undefined) return;
  const fix =
    name === PARTIAL_FOLDER
      ? 'That is the incomplete data of another unpack, so no server may use it. Unpack into new folders'
      : `Unpack into a new folder, and then move its ${VERSION_FOLDER} to the stopped server`;
  throw new ZkdError('conflict', `Folder "${folder}" is not empty: it contains ${name}`, {
    suggestions: [fix],
    details: { folder },
  });
}

async function writeFolders(prepared: PreparedData, to: Destination, signal: AbortSignal): Promise<void> {
  const folders = distinctFolders(to);
  const created: string[] = [];
  try {
    for (const folder of folders) {
      const parent = await createFolders(folder);
      await mkdir(join(folder, PARTIAL_FOLDER), { mode: 0o700 });
      created.push(parent ?? join(folder, PARTIAL_FOLDER));
    }
    await writeFiles(prepared, to, signal);
    for (const folder of folders) await rename(join(folder, PARTIAL_FOLDER), join(folder, VERSION_FOLDER));
  } catch (cause) {
    for (const path of created) await rm(path, { recursive: true, force: true });
    signal.throwIfAborted();
    throw new ZkdError('failure', `Cannot write the data: ${messageOf(cause)}`, { cause });
  }
}

/** Leaves out the digests, which depend on the settings and the charset of a server. Servers compute their own. */
async function writeFiles({ state, summary }: PreparedData, to: Destination, signal: AbortSignal): Promise<void> {
  const restoreLog = { folder: 'datalog' as const, ...createRestoreLog(summary.epoch, state.sessions, Date.now()) };
  for (const { folder, name, content } of [...listWithoutDigests(state.source, state), restoreLog])
    await writeFile(join(to[folder], PARTIAL_FOLDER, name), content, { signal, flush: true });
}
