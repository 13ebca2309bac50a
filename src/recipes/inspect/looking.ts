/** Read-only access to locks and elections. Contenders do not need it, so they start faster without loading it. */
export { planBreak } from './break-lock.js';
export { graphOf, toDot } from './graph.js';
export { declarationOf, inspectElection, withOwner } from './inspect.js';
export { reportElection, reportElections, reportGraph, reportHolders, reportLock, reportLocks } from './reports.js';
export { askToResign } from './resign.js';
