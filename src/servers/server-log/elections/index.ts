/** Finds the elections in the logs of an ensemble, and their reasons. Only the doctor loads it. */
export { EnsembleHistory, type Election } from './elections.js';
export type { MemberLog, ProcessEvent } from './member-history.js';
export type { Reason } from './reasons.js';
export { receivesNoVotes } from './isolation.js';
