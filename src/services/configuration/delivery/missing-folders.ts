/** Checks the folder of a delivered file, and creates it as a bind mount does. It needs no program in the container. */
import { posix } from 'node:path';
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';

const NEW_FOLDER = { mode: 0o755, uid: 0, gid: 0 } as const;

/** The engine writes underneath these mounts without an error, where the program cannot see the file. */
const RUNTIME_MOUNT = /^\/(dev|proc|sys)\//;

/** Rejects with `failure` if the program could not see a file that the engine writes to this path. */
export async function requireVisible(engine: Engine, container: ContainerDetails, path: string): Promise<void> {
  if (RUNTIME_MOUNT.test(path))
    throw new ZkdError('failure', `the engine cannot write to the file system of ${path}: use another folder`);
  if (!container.tmpfsMounts?.length || (await engine.reachesTmpfs())) return;
  // A delivery replaces a link with the file's name, so only the links in its folder count.
  const folder = await resolveLinks(engine, container.id, posix.dirname(path));
  if (await isHidden(engine, container, posix.join(folder, posix.basename(path))))
    throw new ZkdError('failure', `the engine cannot write ${path} in a tmpfs: use another folder, or a volume`);
}

/**
 * Creates a folder and its parents, unless they exist. If a symbolic link leads nowhere, its target is created. Rejects
 * like `writeFiles`, and with `failure` if the program could not see the new folder.
 */
export async function createMissingFolders(engine: Engine, containerId: string, folder: string): Promise<void> {
  if (folder === '/' || (await exists(engine, containerId, await followLink(engine, containerId, folder)))) return;
  const realPath = await resolveLinks(engine, containerId, folder);
  const container = await engine.findContainer(containerId);
  if (container && (await isHidden(engine, container, realPath)))
    throw new ZkdError('failure', `the engine cannot create ${folder} in a tmpfs: use another folder, or a volume`);
  const missing: string[] = [];
  for (let path = realPath; path !== '/' && !(await exists(engine, containerId, path)); path = posix.dirname(path))
    missing.unshift(path);
  const entries = missing.map((path) => ({ path, ...NEW_FOLDER }));
  await engine.writeFiles(containerId, entries);
}

async function exists(engine: Engine, containerId: string, path: string): Promise<boolean> {
  return (await engine.findChangeTime(containerId, path)) !== undefined;
}

async function followLink(engine: Engine, containerId: string, path: string): Promise<string> {
  return (await engine.findLinkTarget(containerId, path)) ?? path;
}

async function resolveLinks(engine: Engine, containerId: string, path: string): Promise<string> {
  let resolved = '/';
  for (const name of path.split('/').filter(Boolean))
    resolved = await followLink(engine, containerId, posix.join(resolved, name));
  return resolved;
}

/** Whether the innermost mount of a path without links exists only inside the running container. */
async function isHidden(engine: Engine, container: ContainerDetails, path: string): Promise<boolean> {
  const { id, volumes, bindMounts = [], tmpfsMounts = [] } = container;
  // The engine reports mount points as they were declared, such as /var/run for /run.
  const resolveAll = (paths: readonly string[]): Promise<string[]> =>
    Promise.all(paths.map((mount) => resolveLinks(engine, id, mount)));
  const inMemory = await resolveAll(tmpfsMounts);
  const onDisk = await resolveAll([...Object.keys(volumes), ...bindMounts]);
  const enclosing = [...onDisk, ...inMemory].filter((mount) => `${path}/`.startsWith(posix.join(mount, '/')));
  const [innermost] = enclosing.toSorted((a, b) => b.length - a.length);
  return innermost === undefined ? RUNTIME_MOUNT.test(path) : inMemory.includes(innermost);
}
