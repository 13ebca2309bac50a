/** Decides what the web UI does about the risks of a plan. It refuses what the command refuses, and a few more. */
import { describeRisk } from '../../cli/render/znode/risks.js';
import { rejectionOf } from '../../cli/shared/review-risks.js';
import { ZkdError } from '../../errors.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { Risk } from '../../znodes/index.js';
import type { Plan, PlanContext } from './plan.js';

interface Rejection {
  readonly code: ZkdError['code'];
  /** Whether the command of the plan would make the change. */
  readonly suggestsCommand: boolean;
}

const REJECTIONS: Readonly<Partial<Record<Risk['kind'], Rejection>>> = {
  'target-exists': { code: 'conflict', suggestsCommand: true },
  'ephemeral-source': { code: 'refused', suggestsCommand: false },
  'no-admin': { code: 'denied', suggestsCommand: false },
};

type Alternative = Pick<Plan, 'command' | 'commandNotes' | 'isCommandUnchecked'>;

/** The web UI has no flags, so a warning that suggests one refers to the command that the dialog shows. */
export const USE_COMMAND = 'run the command below with';

const textOf = (risk: Risk, { ui }: PlanContext): string =>
  ui.renderSuggestions([describeRisk(risk, [], USE_COMMAND)]).join('\n');

function suggestCommand({ command, commandNotes = [] }: Alternative, flags: readonly string[] = []): Suggestion[] {
  const withFlags = command.mapCommands((words) => [...words, ...flags]);
  return ['If that is what you want, use the command:', withFlags, ...commandNotes];
}

function suggestOverrides(error: ZkdError, plan: Alternative, flags: readonly string[]): ZkdError {
  const notes = error.suggestions.filter((suggestion) => !String(suggestion).startsWith('--'));
  return error.with({ suggestions: [...notes, ...suggestCommand(plan, flags)] });
}

/** If a flag overrides an error of a planner, suggests the complete command instead of that flag. */
export function explainOverride(error: unknown, plan: Alternative): unknown {
  if (!(error instanceof ZkdError)) return error;
  const { override } = error.details;
  return typeof override === 'string' ? suggestOverrides(error, plan, [override]) : error;
}

/** Throws for the first risk that the command refuses. The web UI has no override. */
function throwRejections(risks: readonly Risk[], plan: Alternative): void {
  const rejections = risks.flatMap((risk) => rejectionOf(risk, {}) ?? []);
  const [first] = rejections;
  if (!first) return;
  const overrides = new Set(rejections.map(({ details }) => String(details['override'])));
  if (plan.isCommandUnchecked) throw first.with({ suggestions: suggestCommand(plan) });
  throw suggestOverrides(first, plan, [...overrides]);
}

/** Throws for the first risk that the web UI does not accept. */
export function rejectRisks(risks: readonly Risk[], plan: Alternative, context: PlanContext): void {
  for (const risk of risks) {
    const rejection = REJECTIONS[risk.kind];
    if (!rejection) continue;
    throw new ZkdError(rejection.code, textOf(risk, context), {
      suggestions: rejection.suggestsCommand ? suggestCommand(plan) : [],
    });
  }
  throwRejections(risks, plan);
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

/** Rejects if an ACL has changed or an application has started since the preview, so that the plan is now refused. */
export async function recheckRisks(plan: Plan, context: PlanContext): Promise<void> {
  await context.session.sync('/');
  throwRejections(await plan.findRisks(), plan);
}
