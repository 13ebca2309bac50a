/** Implements `cluster df` and `cluster purge`. Commands import only from this file. */
export { planPurge, type PurgeResult } from './purge.js';
export { MIN_KEPT_SNAPSHOTS } from './retention.js';
export { planServerPurge, type ServerPurge, type ServerPurgeResult } from './server-purge.js';
export { measureMembers, measureServers, type DiskUsage, type FileTotal, type MemberUsage } from './usage.js';
