/** Rescues an ensemble. As after a restore, the data moves to a much higher epoch, and all sessions are closed. */
import {
  rescueEnsemble,
  type PlanEpoch,
  type RescueRequest,
  type RescueResult,
  type UpContext,
} from '../cluster/index.js';
import { createRestoreLog, epochAfter } from '../zookeeper/files/index.js';

const planEpoch: PlanEpoch = ({ epoch: last, sessions, lastChangeAt }) => {
  const now = Date.now();
  const epoch = epochAfter(last, lastChangeAt === null ? 0 : now - Date.parse(lastChangeAt));
  return { epoch, log: createRestoreLog(epoch, sessions, now) };
};

/** Rescues an ensemble that has lost the data of most members. See {@link rescueEnsemble}. */
export const rescue = (request: RescueRequest, context: UpContext): Promise<RescueResult> =>
  rescueEnsemble(request, { ...context, planEpoch });
