/** Finds what would keep a stopped container's server from starting, as far as the engine shows it. It only reads. */
import { posix } from 'node:path';
import type { ContainerDetails, Engine, PortBinding } from '../../engine/index.js';
import { isWildcardHost } from '../../zookeeper/index.js';

export interface ContainerStartFacts {
  /** The ports of the host that it would publish, and the containers that have them now. */
  readonly takenPorts: readonly { readonly port: number; readonly holder: string }[];
  /** The data folders that its user may not change. */
  readonly deniedFolders: readonly string[];
}

const WRITABLE_FOR_OWNER = 0o200;
/** The groups of the user are unknown, and an ACL also shows in the bits of the group. */
const WRITABLE_FOR_OTHERS = 0o022;

export async function readContainerStartFacts(
  engine: Engine,
  name: string,
  dataFolders: readonly string[],
): Promise<ContainerStartFacts | undefined> {
  const [container, all] = await Promise.all([engine.findContainer(name), engine.listContainers({})]);
  if (!container) return undefined;
  const takenPorts = container.configuredPorts.flatMap((own) => {
    const holder = all.find(({ id, ports }) => id !== container.id && ports.some((other) => overlap(own, other)));
    return holder ? { port: own.hostPort, holder: holder.name } : [];
  });
  const denials = await Promise.all(dataFolders.map((folder) => isDenied(engine, container, folder)));
  return { takenPorts, deniedFolders: dataFolders.filter((_, index) => denials[index]) };
}

const isOnAllAddresses = ({ hostAddress }: PortBinding): boolean => hostAddress === '' || isWildcardHost(hostAddress);

const overlap = (a: PortBinding, b: PortBinding): boolean =>
  a.hostPort === b.hostPort && (a.hostAddress === b.hostAddress || isOnAllAddresses(a) || isOnAllAddresses(b));

/** A container that starts as root can repair the owners. In a folder of a Mac, the owners mean nothing. */
async function isDenied(engine: Engine, container: ContainerDetails, folder: string): Promise<boolean> {
  const uid = await findUid(engine, container);
  const isOnVolume = Object.keys(container.volumes).some((path) => `${folder}/`.startsWith(posix.join(path, '/')));
  if (!uid || !isOnVolume || container.bindMounts?.includes(folder)) return false;
  const entry = await engine.findFolder(container.id, posix.join(folder, 'version-2'));
  if (!entry) return false;
  return (entry.mode & (entry.uid === uid ? WRITABLE_FOR_OWNER : WRITABLE_FOR_OTHERS)) === 0;
}

async function findUid(engine: Engine, { id, user }: ContainerDetails): Promise<number | undefined> {
  const [name = ''] = user.split(':');
  if (/^\d*$/.test(name)) return Number(name);
  const accounts = (await engine.readFile(id, '/etc/passwd'))?.toString().split('\n') ?? [];
  const uid = accounts.find((line) => line.startsWith(`${name}:`))?.split(':')[2];
  return uid === undefined ? undefined : Number(uid);
}
