/** Like `managed.ts`, for the rarer addresses that have no running member. */
export { locateOtherEnsembles } from '../../cluster/index.js';
