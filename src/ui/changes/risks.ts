/** Decides what the web UI does about the risks of a plan. It rejects some that the command line only warns about. */
import { describeRisk } from '../../cli/render/risks.js';
import { ZkdError } from '../../errors.js';
import { advice } from '../../runtime/text/suggestion.js';
import type { Risk } from '../../znodes/index.js';
import type { Plan, PlanContext } from './plan.js';

interface Rejection {
  readonly code: ZkdError['code'];
  /** Whether the command of the plan would make the change. */
  readonly suggestsCommand: boolean;
}

const REJECTIONS: Readonly<Partial<Record<Risk['kind'], Rejection>>> = {
  exposure: { code: 'refused', suggestsCommand: true },
  'target-exists': { code: 'conflict', suggestsCommand: true },
  'ephemeral-source': { code: 'refused', suggestsCommand: false },
  'no-admin': { code: 'denied', suggestsCommand: false },
};

type Alternative = Pick<Plan, 'command' | 'commandNotes'>;

const textOf = (risk: Risk, { ui }: PlanContext): string => ui.renderSuggestions([describeRisk(risk)]).join('\n');

/** Throws for the first risk that the web UI does not accept. */
export function rejectRisks(risks: readonly Risk[], plan: Alternative, context: PlanContext): void {
  const { command, commandNotes = [] } = plan;
  for (const risk of risks) {
    const rejection = REJECTIONS[risk.kind];
    if (!rejection) continue;
    const useCommand = ['If that is what you want, use the command:', advice`${command}`, ...commandNotes];
    throw new ZkdError(rejection.code, textOf(risk, context), {
      suggestions: rejection.suggestsCommand ? useCommand : [],
    });
  }
}

export function warnOfRisks(risks: readonly Risk[], context: PlanContext): void {
  for (const risk of risks) context.warn(textOf(risk, context));
}

/** Rejects the plan, or adds its risks to the warnings of the preview. */
export async function reviewRisks(plan: Plan, context: PlanContext): Promise<void> {
  const risks = await plan.findRisks();
  rejectRisks(risks, plan, context);
  warnOfRisks(risks, context);
}

/** Rejects if an ACL has changed since the preview, so that the plan would now expose a secret. */
export async function recheckSecrets(plan: Plan, context: PlanContext): Promise<void> {
  await context.session.sync('/');
  const risks = await plan.findRisks();
  const exposures = risks.filter(({ kind }) => kind === 'exposure');
  rejectRisks(exposures, plan, context);
}
