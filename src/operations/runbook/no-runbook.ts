/** The errors for servers that a script cannot stop safely. Pure. */
import { ZkdError } from '../../errors.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';

const MANUAL_STEPS = [
  "By hand, 1: before you stop anything, copy each server's dataDir and dataLogDir to this machine",
  'By hand, 2: prepare the data with "zkd cluster unpack", from a backup or with a --from-dir for each copy',
  'By hand, 3: stop all servers, and make sure that they have persistent volumes',
  "By hand, 4: on each, rename version-2, put the prepared one in its place for ZooKeeper's user, and keep myid",
  'By hand, 5: start all servers',
];

export const noRunbookError = (reason: string, suggestions: readonly Suggestion[]): ZkdError =>
  new ZkdError('refused', `A runbook cannot recover these servers safely: ${reason}`, { suggestions });

export const manualRecoveryError = (reason: string, ...fixes: readonly Suggestion[]): ZkdError =>
  noRunbookError(reason, [...fixes, ...MANUAL_STEPS]);
