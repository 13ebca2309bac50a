/** Tells whether the members' client ports depend on the client addresses in the server list. Pure. */
import { compareVersions } from '../../runtime/text/versions.js';
import { omitsClientParts } from './alias.js';
import { isStandalone } from './members.js';
import type { EnsembleRecord } from './record.js';

export const hasClientAddresses = (record: EnsembleRecord): boolean =>
  !isStandalone(record) && !omitsClientParts(record);

/** Returns whether a release is known to close a client port whose address leaves the list (ZOOKEEPER-4276). */
export const closesUnlistedPort = (version: string | null | undefined): version is string =>
  typeof version === 'string' && compareVersions(version, '3.10') >= 0;
