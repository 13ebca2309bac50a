/**
 * The marker of a move that takes several transactions. It is a sibling of the target, and exists from before the copy
 * until the source is gone. It tells the next run that the existing target is the unfinished work of the same move.
 */
import { ZkdError } from '../../errors.js';
import { newerFormatError, parseStoredObject } from '../../runtime/stored-format.js';
import { joinPath, unlessMissing, type AclEntry, type ZooKeeperSession } from '../../zookeeper/index.js';
import { createNode } from '../create.js';
import { cmd } from '../../runtime/text/suggestion.js';

const FORMAT = 'zkd-move';
const VERSION = 1;

export interface MovePaths {
  readonly from: string;
  readonly to: string;
}

export const markerPathOf = (to: string): string => `${to}.zkd-move`;

/** Whether this move was started and not finished. Rejects if another move to the same target was. */
export async function hasMarker(session: ZooKeeperSession, { from, to }: MovePaths): Promise<boolean> {
  const path = markerPathOf(to);
  const marker = await unlessMissing(session.get(path));
  if (!marker) return false;
  const stored = parseStoredObject(marker.data);
  const newer = newerFormatError(`Znode "${path}"`, { version: stored?.['version'], known: VERSION });
  if (newer) throw newer;
  if (stored?.['format'] === FORMAT && stored['from'] === serverPathOf(session, from)) return true;
  throw new ZkdError('conflict', `Another move to "${to}" is not finished: "${path}" names its source`, {
    details: { reason: 'node-exists', path },
    suggestions: [cmd`zkd znode get ${path}`],
  });
}

/** Creates the marker, and the missing parents of the target. */
export async function createMarker(
  session: ZooKeeperSession,
  { from, to }: MovePaths,
  parentAcl: readonly AclEntry[],
): Promise<void> {
  const data = Buffer.from(JSON.stringify({ format: FORMAT, version: VERSION, from: serverPathOf(session, from) }));
  await createNode(session, { path: markerPathOf(to), data, parents: true, parentAcl });
}

const serverPathOf = (session: ZooKeeperSession, path: string): string => joinPath(session.chroot ?? '/', path);
