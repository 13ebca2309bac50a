/** Writes the script that recovers an ensemble which zkd does not manage. Commands import only from here. */
export { planRunbook, type RunbookResult } from './plan-runbook.js';
export type { Recovery, RunbookRemote, RunbookRoute } from './request.js';
