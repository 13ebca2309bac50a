/** Formats configuration deliveries and delivered files for people. */
import type { AfterDelivery, DeliveryOutcome, TargetStatus } from '../../../services/configuration/index.js';
import { formatCount } from '../../../runtime/text/plural.js';
import type { Style } from '../../terminal/style.js';
import type { ListView } from '../common/list.js';
import { formatAgeSince } from '../services/registration.js';

const OUTCOME_LABELS: Readonly<Record<DeliveryOutcome['outcome'], string>> = {
  delivered: 'delivered',
  unchanged: 'already has',
  failed: 'failed',
  waiting: 'not started',
  'rolled-back': 'rolled back',
};

/** Formats one line, such as `web-1: delivered /etc/app.conf`. */
export function renderDelivery({ container, paths, outcome, error }: DeliveryOutcome, style: Style): string {
  const label = outcome === 'failed' ? style.bad(OUTCOME_LABELS.failed) : OUTCOME_LABELS[outcome];
  const cause = error ? `: ${error.message.replaceAll(/\n\s*/g, '; ')}` : '';
  return `${style.strong(container)}: ${label} ${paths.join(', ')}${cause}`;
}

/** Formats one line of a dry run, e.g. `web-1: would deliver /etc/app.conf and send HUP`. */
export function renderPlannedDelivery(planned: DeliveryOutcome, after: AfterDelivery, style: Style): string {
  if (planned.outcome !== 'delivered') return renderDelivery(planned, style);
  return `${style.strong(planned.container)}: would deliver ${planned.paths.join(', ')}${describeNotification(after)}`;
}

/** Formats the last line of a delivery, such as `Updated 2 of 3 containers, and skipped 1 more`. */
export function summarizeDelivery(outcomes: readonly DeliveryOutcome[], skipCount: number, isDryRun: boolean): string {
  const verb = isDryRun ? 'Would update' : 'Updated';
  const count = outcomes.filter(({ outcome }) => outcome === 'delivered').length;
  if (outcomes.length === 0) return `${verb} no container, because none can get the file now`;
  const updated = `${verb} ${count} of ${formatCount(outcomes.length, 'container')}`;
  return skipCount === 0 ? updated : `${updated}, and ${isDryRun ? 'skip' : 'skipped'} ${skipCount} more`;
}

/**
 * Describes the action after a delivery, such as a signal. The text of an `--exec` command is left out, because it may
 * contain a secret.
 */
function describeNotification(after: AfterDelivery): string {
  switch (after.kind) {
    case 'nothing':
      return '';
    case 'signal':
      return ` and send ${after.signal}`;
    case 'command':
      return ' and run the --exec command';
    case 'restart':
      return ' and restart the container';
  }
}

function noteOf({ inStep, problem, applied, condition }: TargetStatus, style: Style): string {
  if (inStep) return condition === undefined ? '' : style.warning(`it has the file, but ${condition}`);
  if (problem !== null) return style.bad(problem);
  return style.warning(applied === null ? 'never delivered' : 'out of date');
}

export const targetList = (style: Style, now: Date): ListView<TargetStatus> => ({
  name: ({ container, path }) => `${container}:${path}`,
  columns: [
    { title: 'CONTAINER', cell: ({ container }) => container },
    { title: 'PATH', cell: ({ path }) => path },
    { title: 'IN SYNC', cell: ({ inStep }) => (inStep ? style.good('yes') : style.bad('no')) },
    { title: 'WANTED', dropOrder: 2, cell: ({ wanted }) => wanted ?? '-' },
    { title: 'APPLIED', dropOrder: 1, cell: ({ applied }) => applied ?? '-' },
    { title: 'AGE', dropOrder: 3, cell: ({ appliedAt }) => formatAgeSince(appliedAt, now) },
    { title: 'SERVICE', wide: true, cell: ({ service }) => service ?? '-' },
    { title: 'HOST', wide: true, cell: ({ host }) => host },
    { title: 'BY', wide: true, cell: ({ by }) => by?.job ?? by?.host ?? '-' },
    { title: 'NOTE', isNote: true, cell: (target) => noteOf(target, style) },
  ],
});
