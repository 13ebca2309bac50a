/** Compares the existing containers of a service with the desired ones, and returns the steps of a rollout. */
import type { ContainerDetails } from '../engine/index.js';
import { readMarks } from '../registry/index.js';
import { desiredAfterUndo, desiredAfterUpdate, isSameRevision, nameOf, readRevision } from './desired.js';
import { readHistory, startHistory, type History, type Revision } from './history.js';
import type { DeploymentContext } from './instance.js';
import { Planner, type ScheduleRequest, type Slot } from './planner.js';
import { finalName } from './replace.js';
import type { Replacements, Step } from './replacements.js';
import { findServiceContainers } from './scope.js';

export interface Schedule {
  readonly steps: readonly Step[];
  readonly warnings: readonly string[];
  readonly replacements: Replacements;
  /** The image of the first desired container. */
  readonly image: string;
  /** The history to write before the first step; undefined if there is nothing to record. */
  readonly history: History | undefined;
}

async function readSlots(
  containers: readonly ContainerDetails[],
  { engine }: DeploymentContext,
): Promise<Map<string, Slot>> {
  const collator = new Intl.Collator('en', { numeric: true });
  const names = [...new Set(containers.map(finalName))].sort(collator.compare);
  const slots = new Map<string, Slot>();
  for (const name of names) {
    // A replacement has the longer name, so it comes second.
    const [container, next] = containers
      .filter((candidate) => finalName(candidate) === name)
      .sort((a, b) => a.name.length - b.name.length);
    if (container) slots.set(name, { container, next, revision: await readRevision(engine, container) });
  }
  return slots;
}

/**
 * Returns whether this rollout only updates containers that the last rollout skipped. In that case, an undo reverts
 * both rollouts.
 */
function isCatchingUp(desired: readonly Revision[], slots: ReadonlyMap<string, Slot>, last: History): boolean {
  const states = desired.map((revision) => {
    const present = slots.get(nameOf(revision))?.revision;
    const previous = last.previous.find((candidate) => nameOf(candidate) === nameOf(revision));
    if (!present || !previous) return 'other';
    const wasChanged = !isSameRevision(present, previous);
    if (isSameRevision(present, revision)) return wasChanged ? 'updated' : 'other';
    return wasChanged ? 'other' : 'skipped';
  });
  return states.includes('updated') && states.includes('skipped') && !states.includes('other');
}

/** Builds the schedule of a rollout. `imageId` is the id of the request's image, or undefined before it is pulled. */
export async function buildSchedule(
  request: ScheduleRequest,
  imageId: string | undefined,
  context: DeploymentContext,
): Promise<Schedule> {
  const { service, undo } = request;
  const { engine, session } = context;
  const { own } = await findServiceContainers(service, context);
  const [slots, last, marks] = await Promise.all([
    readSlots(own, context),
    readHistory(engine, own),
    readMarks(session, (await engine.identify()).id),
  ]);
  // A drained container may have missed rollouts, so it is the last choice as the template of a new replica.
  const rank = ({ container }: Slot): number => Number(marks.has(`drained-${container.id}`));
  const present = [...slots.values()].sort((a, b) => rank(a) - rank(b)).map(({ revision }) => revision);
  const { revisions, removed } = undo
    ? desiredAfterUndo(service, last, present)
    : desiredAfterUpdate(request, imageId, present);
  const planner = new Planner(request, slots, marks, context);
  const added = revisions.filter((revision) => !slots.has(nameOf(revision)));
  for (const revision of revisions) await planner.update(revision);
  for (const revision of added) await planner.add(revision);
  for (const name of removed.toReversed()) await planner.remove(name, revisions.map(nameOf));

  const { steps, warnings, replacements } = planner;
  const selected = new Set([...revisions.map(nameOf), ...removed]);
  if (undo) {
    const unselected = [...slots.keys()].filter((name) => !selected.has(name));
    warnings.push(...unselected.map((name) => `${name} was not part of the last rollout, so it is not changed`));
  }
  const selectedRevisions = present.filter((revision) => selected.has(nameOf(revision)));
  const keepsReplicas = added.length === 0 && removed.length === 0;
  const continuesLast = last && (undo || (keepsReplicas && isCatchingUp(revisions, slots, last)));
  const history = continuesLast
    ? { ...last, sequence: last.sequence + 1, isFinished: false }
    : startHistory(last, { present: selectedRevisions, added: added.map(nameOf), removed });
  const hasChanges = steps.length > 0 || last?.isFinished === false;
  const image = (revisions[0] ?? present[0])?.spec.image ?? '';
  return { steps, warnings, replacements, image, history: hasChanges ? history : undefined };
}
