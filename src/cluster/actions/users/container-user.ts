/** The files and variables with which an app container connects to a secure ensemble. */
import type { Engine, FileEntry, VolumeMount } from '../../../engine/index.js';
import { clientSettingsFiles, zkdVariables } from '../../member/client-settings.js';
import { CA_FILE, filesIn, KEY_FILE, UserFolder } from './user-folder.js';

/** The folder in a container that holds the files of its user. */
export const CONTAINER_USER_FOLDER = '/zkd-user';

/** The parts of a user's files that follow the ensemble. */
interface CurrentAccess {
  readonly connect: string;
  /** Undefined if zkd does not have the ensemble's keys. The user's `ca.pem` is then kept. */
  readonly caCertificate: string | undefined;
}

type FilesByPath = ReadonlyMap<string, string | Buffer>;

const pathOf = (name: string): string => `${CONTAINER_USER_FOLDER}/${name}`;

export const containerUserVariables = (connect: string): Readonly<Record<string, string>> =>
  zkdVariables(filesIn(CONTAINER_USER_FOLDER), connect);

export const mountsUserFolder = (mounts: readonly VolumeMount[] = []): boolean =>
  mounts.some(({ target }) => `${target}/`.startsWith(`${CONTAINER_USER_FOLDER}/`));

function currentFiles({ connect, caCertificate }: CurrentAccess): FilesByPath {
  const texts = {
    ...(caCertificate !== undefined && { [CA_FILE]: caCertificate }),
    ...clientSettingsFiles(filesIn(CONTAINER_USER_FOLDER), connect),
  };
  return new Map(Object.entries(texts).map(([name, text]) => [pathOf(name), text]));
}

/** Every account in the container can read the files, because zkd does not know which account the image uses. */
function toEntries(files: FilesByPath, access: CurrentAccess): FileEntry[] {
  const folderEntry = { path: CONTAINER_USER_FOLDER, mode: 0o755 };
  const updated = new Map([...files, ...currentFiles(access)]);
  const fileEntries = Array.from(updated, ([path, content]) => ({ path, content, mode: 0o444 }));
  return [folderEntry, ...fileEntries].map((entry) => ({ ...entry, uid: 0, gid: 0 }));
}

/** Returns the files of the user in this folder, for a container. */
export async function readUserFolder(folder: string, access: CurrentAccess): Promise<FileEntry[]> {
  const { ca, cert, key } = await new UserFolder(folder).readTls();
  const files = new Map([
    [pathOf(CA_FILE), String(ca)],
    [pathOf(KEY_FILE), `${String(key)}${String(cert)}`],
  ]);
  return toEntries(files, access);
}

/** Copies a user's files to another container, and brings them up to date. Does nothing if the source has none. */
export async function copyUserFolder(engine: Engine, from: string, to: string, access: CurrentAccess): Promise<void> {
  const files = await engine.readFiles(from, CONTAINER_USER_FOLDER);
  if (files.size > 0) await engine.writeFiles(to, toEntries(files, access));
}

/** Returns whether a container has a user's `ca.pem` with another CA than this one. */
export async function hasOtherCa(engine: Engine, id: string, caCertificate: string): Promise<boolean> {
  const present = await engine.readFile(id, pathOf(CA_FILE));
  return present !== undefined && present.toString().trim() !== caCertificate.trim();
}
