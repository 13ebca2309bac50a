/** Warns about JMX ports that an earlier release opened and that `up` leaves open. Pure. */
import { memberIds } from '../model/members.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { openJmxWarnings } from '../observe/open-jmx.js';
import type { UpPlan } from './stages.js';

/** Adds the warning for the members whose containers the plan keeps. */
export function withJmxWarning(plan: UpPlan, observed: ObservedEnsemble): UpPlan {
  const { record, operations } = plan.stages[0].plan;
  // A key rotation replaces all containers, except in an ephemeral ensemble, whose containers hold its data.
  if (!record.settings.ephemeral && plan.stages.some(({ kind }) => kind === 'rotate-keys')) return plan;
  const replaced = operations.flatMap((operation) => (operation.kind === 'roll-member' ? [operation.member.id] : []));
  const result = plan.stages.find((stage) => stage.kind === 'resize')?.plan.result ?? record;
  const keptMembers = memberIds(result)
    .filter((id) => !replaced.includes(id))
    .flatMap((id) => observed.members.get(id) ?? [])
    // A container that was never started is created again.
    .filter(({ container }) => container.state !== 'created');
  return { ...plan, warnings: [...plan.warnings, ...openJmxWarnings(record, keptMembers)] };
}
