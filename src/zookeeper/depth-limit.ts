/**
 * Limits the depth of new znodes. ZooKeeper accepts any depth, but writes its snapshots recursively. With a few
 * thousand levels its stack overflows, and the server never starts again. Pure.
 */
import { ZkdError } from '../errors.js';
import { addChroot } from './paths.js';

const MAX_DEPTH = 500;
const SHOWN_CHARACTERS = 60;

/** Throws `refused` if a znode at this path would be too deep. The levels of the chroot count too. */
export function checkDepth(path: string, chroot: string | null): void {
  const serverPath = addChroot(chroot ?? '', path);
  // Each level takes at least two characters, apart from a last one that is only a sequence number.
  if (serverPath.length <= 2 * MAX_DEPTH) return;
  const depth = serverPath.split('/').length - 1;
  if (depth <= MAX_DEPTH) return;
  const subject = `Cannot create "${path.slice(0, SHOWN_CHARACTERS)}...", which has ${depth} levels`;
  const reason = `zkd allows ${MAX_DEPTH}, because a very deep tree keeps the servers from starting`;
  const details = { reason: 'too-deep', path, override: null } as const;
  throw new ZkdError('refused', `${subject}: ${reason}`, { details });
}
