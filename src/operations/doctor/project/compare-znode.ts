/** Decides which of the logged changes of a znode the live tree is missing. Pure. */
import { findClueIn } from '../../../servers/client-log/index.js';
import { isSameAcl } from '../../../znodes/index.js';
import { isUnmaskedAcl, type AclEntry, type Stat } from '../../../zookeeper/index.js';
import type { LostChange } from '../facts.js';
import { digestData, findNeededWrite, type LoggedZnode } from './logged-znodes.js';

export interface LiveZnode {
  /** It is null if the znode does not exist, and undefined if its ACL hides it. */
  readonly stat: Stat | null | undefined;
  /** The data and the ACL are read only if the stat does not decide. */
  readonly data?: Buffer;
  readonly acl?: readonly AclEntry[];
}

/** An application that starts without its data writes new ids, so the time does not decide about a clue. */
export function mayHaveOutdatedData({ content, supersededDigests }: LoggedZnode, stat: Stat): boolean {
  if (content === undefined || content.type === 'deleted') return false;
  return content.clue !== undefined || supersededDigests.length > 0 || Date.parse(stat.mtime) < content.timeMs;
}

export const mayHaveOutdatedAcl = ({ acl }: LoggedZnode, stat: Stat): boolean =>
  acl !== undefined && stat.aversion < acl.aclVersion;

/** Returns one change at most, because the restore of a write also brings back the ACL. */
export function findLostChange(logged: LoggedZnode, live: LiveZnode, snapshotZxid: bigint): LostChange | undefined {
  const { path, content, acl } = logged;
  const { stat } = live;
  const needed = findNeededWrite(logged);
  if (needed && stat !== null && live.data === undefined) return { kind: 'hidden', path, volume: needed.volume };
  if (stat === undefined) return findHiddenChange(logged, snapshotZxid);
  if (content && isWriteLost(logged, live)) return { kind: 'write', path, volume: content.volume };
  // The server removes the other kinds of znodes by itself.
  if (stat?.kind !== 'persistent') return undefined;
  if (content?.type === 'deleted' && Date.parse(stat.ctime) < content.timeMs)
    return { kind: 'delete', path, volume: content.volume };
  if (acl && isAclLost(logged, live)) return { kind: 'acl', path, volume: acl.volume };
  return undefined;
}

/** A hidden znode exists, so its creation is not lost. Neither is a change that the snapshot has. */
function findHiddenChange(logged: LoggedZnode, snapshotZxid: bigint): LostChange | undefined {
  const { path, content, acl, hasCurrentChange } = logged;
  const changes = content?.type === 'created' ? [acl] : [content, acl];
  const change = changes.find((candidate) => candidate !== undefined && candidate.zxid > snapshotZxid);
  return change && !hasCurrentChange ? { kind: 'hidden', path, volume: change.volume } : undefined;
}

function isWriteLost(logged: LoggedZnode, { stat, data }: LiveZnode): boolean {
  const { path, content } = logged;
  if (content === undefined || content.type === 'deleted') return false;
  if (!stat) return true;
  if (stat.kind === 'ephemeral' || !mayHaveOutdatedData(logged, stat)) return false;
  const isOlder = Date.parse(stat.mtime) < content.timeMs;
  if (data === undefined) return isOlder;
  if (content.clue) return findClueIn(path, data, [content.clue]) === undefined;
  const digest = digestData(data);
  // A restore does not write the data that a znode already has, so its time stays behind.
  if (digest === content.dataDigest) return false;
  // The restore of an earlier log has a new time, but old data.
  return isOlder || logged.supersededDigests.includes(digest);
}

/** A restore sets only the last ACL, so the version of a restored znode can stay below the logged one. */
function isAclLost(logged: LoggedZnode, { stat, acl }: LiveZnode): boolean {
  if (!stat || !logged.acl || !mayHaveOutdatedAcl(logged, stat)) return false;
  if (acl === undefined) return !logged.hasCurrentChange;
  const expected = isUnmaskedAcl(acl) ? logged.acl.acl : logged.acl.acl.map(maskDigest);
  return !isSameAcl(acl, expected);
}

/** Returns an entry as the server shows it to a client without the permission `admin`. */
const maskDigest = (entry: AclEntry): AclEntry =>
  entry.scheme === 'digest' ? { ...entry, id: entry.id.replace(/:.*/, ':x') } : entry;
