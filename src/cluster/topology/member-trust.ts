/** Reads which users a member trusts, from its files or from its labels. */
import { posix } from 'node:path';
import type { Engine, ContainerSummary } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { TLS_FILE } from '../model/names.js';
import { readRecord } from '../model/record.js';
import { hasIgnoredReload, parseTrustStore, type TrustedUsers } from '../model/trust-store.js';

export interface MemberContainer {
  readonly id: number;
  readonly container: ContainerSummary;
}

export interface MemberTrust extends TrustedUsers {
  readonly id: number;
  /** The content of its trust store, if its configuration tells the server to reload that file. */
  readonly reloadable?: string;
}

const CONF = posix.dirname(TLS_FILE.users);

const RELOAD_SETTING = /^client\.certReload=true$/m;

export function readTrustFromLabels({ id, container }: MemberContainer): MemberTrust {
  const ids = (readRecord(container.labels)?.security?.users ?? []).map((user) => user.id);
  return { id, listed: ids, loaded: ids };
}

/** Reads the trusted users from a member's trust store. Returns undefined if its container has just been removed. */
export async function readTrustFromFiles(
  engine: Engine,
  { id, container }: MemberContainer,
): Promise<MemberTrust | undefined> {
  try {
    // Reading a folder takes the engine no longer than reading one file.
    const files = await engine.readFiles(container.id, CONF);
    const text = files.get(TLS_FILE.users)?.toString() ?? '';
    const zooCfg = files.get(`${CONF}/zoo.cfg`)?.toString() ?? '';
    const reloads = RELOAD_SETTING.test(zooCfg) && !hasIgnoredReload(text);
    return { id, ...parseTrustStore(text), ...(reloads && { reloadable: text }) };
  } catch (error) {
    if (hasReason(error, 'no-such-container')) return undefined;
    throw error;
  }
}
