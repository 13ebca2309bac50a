/** Implements `cluster top` and `cluster query`, which need no session. Commands import only from this file. */
export { suggestAllowingWords } from './allow-words.js';
export type { MemberLoad, PathLoad } from './measure.js';
export { checkWord, isResettingWord, isSupportedWord, planQuery, type MemberResponse } from './query.js';
export type { SessionLoad } from './session-owners.js';
export { describeFailure, findTargets, identifyRemainingTargets, selectTargets, type Ensemble } from './targets.js';
export { watchLoad, type LoadReport } from './watch-load.js';
