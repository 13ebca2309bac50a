/** `wait --connect`: waits until external servers are healthy. */
import type { ActionContext } from '../../../action-context.js';
import type { Connection } from '../../connection/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import { retryUntil } from '../../../runtime/async/retry-until.js';
import { step } from '../../../runtime/step-observer.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { formatServer } from '../../../zookeeper/index.js';
import { formatCauses, summarizeCauses, type MemberCause } from '../evaluate.js';
import type { HealthStatus } from '../status-document.js';
import { checkExternalServers } from './external-status.js';

interface ReadyResult {
  readonly cluster: string;
  readonly for: 'ready';
  readonly tookMs: number;
}

/**
 * Returns the pause between polls. Each poll takes several requests, so polls are frequent only at first, when
 * the wait is most likely to end.
 */
export const pollIntervalMs = (waitedMs: number): number => (waitedMs < 5000 ? 100 : 500);

/** Returns the error about a guessed port, which may still open. Throws any other error. */
function keepPortError(error: unknown): ZkdError {
  if (!hasReason(error, 'kube-port-unknown')) throw error;
  return error as ZkdError;
}

/** Waits until servers that are known by their addresses are healthy. The timeout counts from `startedAt`. */
export async function waitForServers(
  connection: Connection,
  timeoutMs: number,
  { probe, observer, signal }: Omit<ActionContext, 'engine'>,
  startedAt: number = performance.now(),
): Promise<ReadyResult> {
  // A container that has just started may not have its final port yet.
  const cluster =
    connection.tunnel?.leadsTo === 'containers' ? connection.name : connection.servers.map(formatServer).join();
  const stepName = `wait until ${cluster} is ready`;
  let causes: readonly MemberCause[] = [];
  let suggestions: readonly Suggestion[] = [cmd`zkd doctor`];
  let portError: ZkdError | undefined;
  const poll = async (): Promise<HealthStatus | undefined> => {
    const check = await checkExternalServers(connection, { probe, signal }).catch(keepPortError);
    portError = check instanceof ZkdError ? check : undefined;
    if (check instanceof ZkdError) return undefined;
    const { status } = check;
    causes = status.causes;
    suggestions = status.suggestions;
    observer.update(stepName, summarizeCauses(causes));
    return status.healthy ? status : undefined;
  };
  const remainingMs = Math.max(0, timeoutMs - (performance.now() - startedAt));
  const wait = (): Promise<HealthStatus | undefined> =>
    retryUntil(poll, { timeoutMs: remainingMs, intervalMs: pollIntervalMs, signal });
  const ready = await step({ observer, signal }, stepName, wait, { isSuccess: (status) => status !== undefined });
  if (!ready) {
    const headline = `${cluster} did not become ready within ${formatDurationMs(timeoutMs)}`;
    const findings = portError ? [portError.message] : formatCauses(causes);
    throw new ZkdError('timeout', [headline, ...findings].join('\n  '), {
      suggestions: portError?.suggestions ?? suggestions,
      details: { cluster, causes },
    });
  }
  for (const warning of ready.warnings ?? []) observer.warn(warning);
  return { cluster, for: 'ready', tookMs: Math.round(performance.now() - startedAt) };
}
