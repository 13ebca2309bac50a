/** The errors for a delivery that has not reached all of its containers. */
import { hasCode, hasReason, ZkdError } from '../../../errors.js';
import { formatCount } from '../../../runtime/text/plural.js';
import { uniqueSuggestions } from '../../../runtime/text/suggestion.js';
import { hasFile, type DeliveryOutcome } from './container-update.js';
import type { TargetSelector } from './delivery-targets.js';
import { failedRollbackOf, type FailedDeliveryRollback } from './rollback.js';
import type { Skip } from './skips.js';

export interface SyncDocument {
  readonly container: string;
  readonly paths: readonly string[];
  readonly outcome: DeliveryOutcome['outcome'];
  readonly error: string | null;
  /** Present if the container's old file could not be restored. */
  readonly failedRollback?: FailedDeliveryRollback;
}

export function documentOf({ container, paths, outcome, error }: DeliveryOutcome): SyncDocument {
  const failedRollback = failedRollbackOf(error);
  return { container, paths, outcome, error: error?.message ?? null, ...(failedRollback && { failedRollback }) };
}

const countOf = (outcomes: readonly DeliveryOutcome[], kind: DeliveryOutcome['outcome']): number =>
  outcomes.filter(({ outcome }) => outcome === kind).length;

function describeProgress(outcomes: readonly DeliveryOutcome[]): string {
  const rolledBackCount = countOf(outcomes, 'rolled-back');
  return [
    `${formatCount(outcomes.filter(hasFile).length, 'container')} done`,
    `${countOf(outcomes, 'failed')} failed`,
    ...(rolledBackCount > 0 ? [`${rolledBackCount} rolled back`] : []),
    `${countOf(outcomes, 'waiting')} not started`,
  ].join(', ');
}

/** Whether zkd has refused to restart the container, and so has not touched it. */
const isRestartRejected = (error: ZkdError | null): boolean =>
  hasCode(error, 'refused') && hasReason(error, 'unfinished-rollout', 'no-agent');

export function deliveryFailedError(
  version: string,
  outcomes: readonly DeliveryOutcome[],
  isDryRun: boolean,
): ZkdError {
  const failed = outcomes.filter(({ outcome }) => outcome === 'failed');
  const errors = failed.flatMap(({ error }) => error ?? []);
  const causes = failed.map(({ container, error }) => `${container}: ${error?.message ?? ''}`).join('\n  ');
  const details = { version, containers: outcomes.map(documentOf) };
  if (isDryRun) return new ZkdError('partial', `The delivery would fail\n  ${causes}`, { details });
  const [first] = errors;
  if (first && errors.every(isRestartRejected) && countOf(outcomes, 'delivered') === 0) return first.with({ details });
  const message = `The delivery stopped: ${describeProgress(outcomes)}\n  ${causes}`;
  const loss = errors.find((error) => hasReason(error, 'lease-lost'));
  if (loss)
    return new ZkdError('partial', message, {
      details: { ...details, reason: 'lease-lost' },
      suggestions: loss.suggestions,
    });
  return new ZkdError('partial', message, {
    details,
    suggestions: [
      ...uniqueSuggestions(errors.flatMap(({ suggestions }) => suggestions)),
      'Fix the cause, and run the command again to continue the delivery',
    ],
  });
}

export function outdatedReplicasError(
  version: string,
  outcomes: readonly DeliveryOutcome[],
  outdated: readonly Skip[],
  isDryRun: boolean,
): ZkdError {
  const names = [...new Set(outdated.map(({ container }) => container))];
  const finding = `${formatCount(names.length, 'replica')} ${isDryRun ? 'would not get' : 'did not get'} the file`;
  return new ZkdError('partial', `${finding}: ${names.join(', ')}`, {
    details: { version, containers: outcomes.map(documentOf) },
    suggestions: [
      ...uniqueSuggestions(outdated.flatMap(({ remedy }) => remedy ?? [])),
      'Then run this command again, because the replica keeps its old file until then',
    ],
  });
}

export function describeOmitted(selector: TargetSelector): string {
  const files =
    selector.kind === 'service'
      ? [selector.path]
      : selector.targets.map(({ container, path }) => `${container}:${path}`);
  return `The delivery of ${files.join(', ')} was not started, because an earlier one has failed`;
}
