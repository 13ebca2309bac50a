/** Converts the past changes of a znode for the browser. Logs ignore ACLs, so each value passes the secret filter. */
import type { PastChange, PastValue } from '../operations/history/index.js';
import { dataDocument } from '../cli/render/znode/znode.js';
import { logIgnoredError } from '../runtime/ignore-error.js';
import { decompress, isSecretUnder } from '../znodes/index.js';
import { formatAclEntry, formatHex, type AclEntry } from '../zookeeper/index.js';
import { hideHashes } from './secret-filter.js';

/**
 * Data as the browser gets it: its text, or why there is none. It is `secret` now or was so then, it is `unverified` if
 * its ACLs of that time are unknown, and `unknown` if it is older than the files.
 */
export type ShownValue =
  | { readonly state: 'text'; readonly text: string }
  | { readonly state: 'binary' | 'too-large'; readonly bytes: number }
  | { readonly state: 'secret' | 'unverified' | 'unknown' };

export interface Visibility {
  readonly showsSecrets: boolean;
  /** Whether the data at the znode's path is hidden now. */
  readonly isHiddenNow: boolean;
}

/** Identifies a change in the logs. */
export const idOfChange = ({ zxid, index }: PastChange): string => `${formatHex(zxid)}.${index}`;

export const showAcl = (acl: readonly AclEntry[]): string[] => hideHashes(acl).map(formatAclEntry);

/** Returns whether a past value was a secret, or may have been one. */
export function rateSecrecy({ acls }: Pick<PastValue, 'acls'>): 'secret' | 'unverified' | 'public' {
  if (isSecretUnder(acls.filter((acl) => acl !== undefined))) return 'secret';
  return isSecretUnder(acls) ? 'unverified' : 'public';
}

/** Converts data that is known not to be hidden. */
export function showData(path: string, stored: Buffer, maxBytes: number): ShownValue {
  const tooLarge = { state: 'too-large', bytes: stored.length } as const;
  if (stored.length > maxBytes) return tooLarge;
  try {
    const { data } = decompress(path, stored);
    if (data.length > maxBytes) return tooLarge;
    const text = dataDocument(data).data;
    return typeof text === 'string' ? { state: 'text', text } : { state: 'binary', bytes: stored.length };
  } catch (error) {
    logIgnoredError('Data that is too large to decompress is not shown', error);
    return tooLarge;
  }
}

export function showValue(path: string, value: PastValue, visibility: Visibility, maxBytes: number): ShownValue {
  if (visibility.isHiddenNow) return { state: 'secret' };
  if (!value.content) return { state: 'unknown' };
  const secrecy = visibility.showsSecrets ? 'public' : rateSecrecy(value);
  return secrecy === 'public' ? showData(path, value.content, maxBytes) : { state: secrecy };
}
