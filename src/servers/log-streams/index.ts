/** Merges and follows the logs of several servers. Other modules import only from this file. */
export { inBatches, type MemberLine } from './log-merge.js';
export { followLogs, readExistingLogs, type LogSelection, type MemberLog } from './read-logs.js';
export type { ServerLogs } from './server-logs.js';

/** Loads the code that finds the logs of servers that zkd does not manage. */
export const loadServerLogs = () => import('./server-logs.js');
