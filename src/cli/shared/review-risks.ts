/** Decides which risks of a plan stop it. The commands and the web UI share this decision. */
import { runningApplicationError } from '../../applications/index.js';
import { ZkdError } from '../../errors.js';
import type { ChangePlan } from '../../runtime/change.js';
import type { CheckedPlan, Risk } from '../../znodes/index.js';
import { describeRisk } from '../render/znode/risks.js';

/** The flags with which the user accepts a risk. */
export interface Overrides {
  readonly force?: boolean;
  readonly 'ignore-acl'?: boolean;
}

export type Review = Required<Pick<ChangePlan<unknown>, 'warnings' | 'rejections'>>;

/** Returns the error for a risk that the user has not accepted, or undefined if a warning is enough. */
export function rejectionOf(risk: Risk, overrides: Overrides): ZkdError | undefined {
  const text = String(describeRisk(risk));
  if (risk.kind === 'exposure' && overrides['ignore-acl'] !== true) {
    return new ZkdError('refused', text, {
      details: { path: risk.path, override: '--ignore-acl' },
      suggestions: listExposureRemedies(risk),
    });
  }
  const liveProcess = 'danger' in risk ? risk.danger.liveProcess : undefined;
  return liveProcess && overrides.force !== true ? runningApplicationError(text, liveProcess) : undefined;
}

function listExposureRemedies({ cause, isTreeWrite }: Extract<Risk, { kind: 'exposure' }>): string[] {
  if (!isTreeWrite) return ['--ignore-acl, if everyone may read that data'];
  const safeWay =
    cause === 'open-in-source'
      ? 'If everyone may read that data, first open the existing znode with "znode acl set"'
      : 'To keep it hidden, choose a destination below a restricted znode, or restrict the existing one with "znode acl set"';
  return [safeWay, 'With --ignore-acl, all new znodes are open to everyone, even the protected ones'];
}

export async function reviewPlan(plan: CheckedPlan, overrides: Overrides): Promise<Review> {
  const risks = await plan.findRisks();
  const accepted = risks.filter((risk) => !rejectionOf(risk, overrides));
  return {
    warnings: accepted.map((risk) => describeRisk(risk)),
    rejections: risks.flatMap((risk) => rejectionOf(risk, overrides) ?? []),
  };
}
