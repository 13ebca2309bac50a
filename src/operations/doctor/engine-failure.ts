/** Reports an engine that has failed before the doctor could read anything. Pure. */
import { fail } from './finding.js';
import { hasReason, ZkdError } from '../../errors.js';
import { FULL_ENGINE_DISK } from './causes/container.js';
import type { Report } from './report.js';

const BYPASS_ENGINE =
  "Read the engine's log. To check the servers without the engine, pass their addresses to --connect";

/** Builds the report for an engine that fails before zkd has found the servers. Throws any other error again. */
export function reportEngineFailure(error: unknown): Report {
  if (!(error instanceof ZkdError) || !hasReason(error, 'disk-full', 'other')) throw error;
  const known = hasReason(error, 'disk-full') ? FULL_ENGINE_DISK : undefined;
  const nextSteps = known?.fixes ?? [BYPASS_ENGINE];
  return {
    conclusion: {
      state: 'unknown',
      summary: 'the engine has failed to describe the servers',
      causes: known ? [known.cause] : [],
      evidence: known ? [] : [error.message],
      nextSteps,
    },
    checks: [{ id: 'containers', ...fail(error.message, ...nextSteps) }],
    notes: [],
    urgentChecks: undefined,
  };
}
