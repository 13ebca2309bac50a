/** Formats the result and the plan of `compose up`. */
import { formatCount, formatList } from '../../../runtime/text/plural.js';
import type { ProjectChanges, ServiceChange } from '../../../services/compose/up/index.js';

const PAST_TENSES: Readonly<Record<Exclude<ServiceChange['action'], 'none'>, string>> = {
  create: 'created',
  start: 'started',
  scale: 'scaled',
  replace: 'replaced',
  recreate: 'recreated',
  run: 'run',
  deliver: 'reconfigured',
  restart: 'restarted',
};

const indent = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

/** `outdated` has the services of the project's own ZooKeeper that zkd has left as they are. */
export function describeOutcome(
  { changed, dryRun }: { readonly changed: boolean; readonly dryRun: boolean },
  outdated: readonly string[],
): string {
  const outcome = dryRun ? 'would be changed' : 'deployed';
  if (outdated.length === 0) return changed ? outcome : 'nothing to do';
  return `${changed ? outcome : 'unchanged'}, but you still have to recreate ${formatList(outdated)}`;
}

/** A dry run lists the steps below each line. No line has the value of a key. */
export function renderProjectChanges(changes: ProjectChanges, isDryRun: boolean): string[] {
  const describe = (subject: string, outcome: string, steps: readonly string[] = []): string[] =>
    isDryRun ? [`${subject}: would be ${outcome}`, ...indent(steps)] : [`${subject}: ${outcome}`];
  const keySteps = changes.keys.map(({ key, action }) => `${action === 'deleted' ? 'remove' : 'set'} ${key}`);
  const keys = keySteps.length > 0 ? describe(formatCount(keySteps.length, 'key'), 'changed', keySteps) : [];
  const services = changes.services.flatMap(({ service, action, reason, interrupted, plan }) => {
    if (action === 'none') return `${service}: up to date`;
    const steps = interrupted ? [...plan, 'The service is interrupted, and there is no rollback.'] : plan;
    return describe(service, `${PAST_TENSES[action]}, because ${reason}`, steps);
  });
  const balancers = changes.balancers.flatMap(({ name, publish, plan }) => {
    const address = publish === null ? '' : `, at ${publish}`;
    return plan.length === 0 ? `${name}: up to date${address}` : describe(name, `deployed${address}`, plan);
  });
  const orphans = changes.orphans
    .filter(({ removed }) => removed)
    .flatMap(({ name }) => describe(name, 'removed, because it has left the file'));
  return [...keys, ...services, ...balancers, ...orphans];
}
