/** Chooses the mode and owner of a file that a container does not have yet. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { ContainerDelivery, Ownership } from './container-delivery.js';

type Account = Pick<Ownership, 'uid' | 'gid'>;
type ContainerRef = Pick<ContainerDetails, 'id' | 'user'>;

const READABLE_BY_GROUP = 0o040;
const READABLE_BY_OTHERS = 0o004;

/**
 * Returns the defaults for a new file. Only the container's user may read one with a secret key. Rejects with `usage`
 * if that user could not read the file, because its id is unknown.
 */
export async function chooseNewOwnership(
  engine: Engine,
  container: ContainerDetails,
  { isSecret, owner }: Pick<ContainerDelivery, 'isSecret' | 'owner'>,
): Promise<Ownership> {
  const [, uid = '0', gid = uid] = /^(\d+)(?::(\d+))?$/.exec(container.user) ?? [];
  const ordinary = { mode: 0o644, uid: Number(uid), gid: Number(gid) };
  if (!isSecret) return ordinary;
  const account = await findAccount(engine, container);
  const mode = owner.mode ?? 0o600;
  if (account || owner.uid !== undefined || mode & READABLE_BY_OTHERS) return { ...ordinary, ...account, mode };
  throw new ZkdError(
    'usage',
    `a file with secret keys needs --owner, because the user "${container.user}" is not in the container's /etc/passwd`,
    { suggestions: ['--owner UID:GID'], details: { reason: 'unknown-user', container: container.name } },
  );
}

/** Returns the owner that a copied file needs so that a replacement with another user can still read it. */
export async function findOwnerOfCopy(engine: Engine, file: Ownership, fromId: string, toId: string): Promise<Account> {
  const unchanged = { uid: file.uid, gid: file.gid };
  if (file.mode & READABLE_BY_OTHERS) return unchanged;
  const [from, to] = await Promise.all(
    [fromId, toId].map(async (id) => {
      const container = await engine.findContainer(id);
      return container && findAccount(engine, container);
    }),
  );
  return to && from?.uid === file.uid && to.uid !== file.uid ? to : unchanged;
}

/** Returns whether the container's user may read a file. Of that user's groups, only the primary one counts. */
export async function canRead(engine: Engine, container: ContainerRef, file: Ownership): Promise<boolean> {
  if (file.mode & READABLE_BY_OTHERS) return true;
  const account = await findAccount(engine, container);
  if (account?.uid === 0 || account?.uid === file.uid) return true;
  return account?.gid === file.gid && (file.mode & READABLE_BY_GROUP) !== 0;
}

const isNumber = (text: string): boolean => /^\d+$/.test(text);

/** Resolves the container's `USER[:GROUP]`. Returns undefined if the user is an unknown name. */
async function findAccount(engine: Engine, { id, user: text }: ContainerRef): Promise<Account | undefined> {
  const [user = '', group = ''] = text.split(':');
  const numericUser = user === '' ? '0' : user;
  const [uid, userGid] = isNumber(numericUser)
    ? [numericUser, numericUser]
    : await readIds(engine, id, '/etc/passwd', user);
  if (uid === undefined || !isNumber(uid)) return undefined;
  const [gid] = group === '' || isNumber(group) ? [group] : await readIds(engine, id, '/etc/group', group);
  return { uid: Number(uid), gid: Number([gid, userGid].find((candidate) => isNumber(candidate ?? '')) ?? uid) };
}

/** Returns the fields of a passwd(5) or group(5) entry from its id on, or none if the name is unknown. */
async function readIds(engine: Engine, containerId: string, path: string, name: string): Promise<string[]> {
  const file = await engine.readFile(containerId, (await engine.findLinkTarget(containerId, path)) ?? path);
  const entries = (file?.toString() ?? '').split('\n').map((line) => line.split(':'));
  return entries.find(([entryName]) => entryName === name)?.slice(2) ?? [];
}
