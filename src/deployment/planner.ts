/** Collects the steps of a rollout, container by container. */
import { isUp, type ContainerDetails } from '../engine/index.js';
import { ZkdError } from '../errors.js';
import { isDrained } from '../registry/index.js';
import { executeChange } from '../runtime/change.js';
import { cmd } from '../runtime/text/suggestion.js';
import { isSameRevision, nameOf, pinImage, readRevision, seriesOf, type Update } from './desired.js';
import { planUndrain } from './drain.js';
import type { Revision } from './history.js';
import { findInstance, createBalancerQuery, type DeploymentContext } from './instance.js';
import { writableSources } from './order.js';
import { nextName, REPLACES_LABEL, renameToFinalName } from './replace.js';
import { Replacements, type ReplaceOptions, type Step } from './replacements.js';
import { drainAndStop } from './drain-and-stop.js';
import { addReplica, removeReplica } from './scale.js';

export interface ScheduleRequest extends Update, ReplaceOptions {
  readonly undo: boolean;
}

/** A container of the service, and its replacement if one exists. Both have the same final name. */
export interface Slot {
  readonly container: ContainerDetails;
  readonly revision: Revision;
  /** The new container that a killed rollout has left behind. */
  readonly next: ContainerDetails | undefined;
}

/** Returns whether a rollout was killed while it added this container, which may then have no networks or files. */
const isPartiallyAdded = ({ container, next }: Slot): boolean =>
  !next && container.state === 'created' && container.labels[REPLACES_LABEL] === container.name;

export class Planner {
  readonly steps: Step[] = [];
  readonly warnings: string[] = [];
  readonly replacements: Replacements;
  readonly #request: ScheduleRequest;
  readonly #slots: ReadonlyMap<string, Slot>;
  readonly #marks: ReadonlySet<string>;
  readonly #context: DeploymentContext;
  /** Names of the containers that will have been started by the steps so far. */
  readonly #started = new Set<string>();

  constructor(
    request: ScheduleRequest,
    slots: ReadonlyMap<string, Slot>,
    marks: ReadonlySet<string>,
    context: DeploymentContext,
  ) {
    this.#request = request;
    this.#slots = slots;
    this.#marks = marks;
    this.#context = context;
    this.replacements = new Replacements(request.service, request, context);
  }

  /** Plans to bring an existing container up to date. */
  async update(desired: Revision): Promise<void> {
    const { engine } = this.#context;
    const name = nameOf(desired);
    const slot = this.#slots.get(name);
    if (!slot) return;
    const { container, next, revision } = slot;
    const old = { ...container, name };
    if (isPartiallyAdded(slot) && this.#findTemplate(name) !== undefined) {
      this.steps.push({ text: `remove ${name}`, run: () => removeReplica(old, undefined, this.#context) });
      return this.#create(desired);
    }
    if (container.name !== name)
      this.steps.push({
        text: `rename ${nextName(name)} to ${name}`,
        run: () => renameToFinalName(old.id, name, this.#context),
      });
    const isNextUsable = next?.state === 'running' && isSameRevision(await readRevision(engine, next), desired);
    const runningNextId = isNextUsable ? next.id : undefined;
    if (next && !isNextUsable) this.steps.push(this.replacements.planRevert(old, next));
    if (isSameRevision(revision, desired) && !isNextUsable) {
      if (!next && this.#marks.has(`replaced-${old.id}`)) this.#restore(old);
      return this.replacements.include(old);
    }
    const skipReason = next ? undefined : this.#findSkipReason(old, desired);
    if (skipReason !== undefined) {
      this.warnings.push(`${name} ${skipReason}, so it keeps its image and settings`);
      return;
    }
    const spec = await pinImage(engine, desired);
    this.steps.push(await this.replacements.plan(old, spec, runningNextId));
    this.#started.add(name);
  }

  /** Returns why an outdated container must not be replaced, or undefined if it can be. */
  #findSkipReason(old: ContainerDetails, desired: Revision): string | undefined {
    if (this.#marks.has(`drained-${old.id}`)) return 'is drained';
    if (isUp(old)) return undefined;
    const conflict = this.#findOtherWriter(old.name, desired);
    return conflict === undefined ? undefined : `is stopped and would write to ${conflict}`;
  }

  /**
   * Finds a volume or host path that this container would write to, and that another running container also writes to.
   * Returns a description of the conflict. Replicas of this container do not count.
   */
  #findOtherWriter(name: string, desired: Revision): string | undefined {
    const sources = writableSources(desired.spec.mounts);
    for (const [other, { container, revision }] of this.#slots) {
      const isReplica = name !== seriesOf(name) && other !== seriesOf(other) && seriesOf(other) === seriesOf(name);
      const willRun = isUp(container) || this.#started.has(other);
      if (other === name || isReplica || !willRun) continue;
      const shared = writableSources(revision.spec.mounts).find((source) => sources.includes(source));
      if (shared !== undefined) return `${shared}, as ${other} does`;
    }
    return undefined;
  }

  /** Plans to put a container back into service after a killed rollout has started to remove it. */
  #restore({ id, name }: ContainerDetails): void {
    const run = async (): Promise<void> => {
      // The engine may still be stopping the container, and would ignore a start until it has stopped.
      await drainAndStop(id, this.#request.stopTimeoutMs, this.#context);
      await this.#context.engine.startContainer(id);
      await executeChange(await planUndrain(id, this.#context), { dryRun: false, yes: true });
    };
    this.steps.push({ text: `put ${name} back into service`, run });
    this.#started.add(name);
  }

  async add(desired: Revision): Promise<void> {
    const { engine } = this.#context;
    const name = nameOf(desired);
    if (await engine.findContainer(name))
      throw new ZkdError('conflict', `Cannot add the replica "${name}": another container has this name`, {
        details: { reason: 'name-taken', container: name },
      });
    await this.#create(desired);
  }

  /** Returns the name of the container whose networks and files a new replica gets. */
  #findTemplate(name: string): string | undefined {
    const names = [...this.#slots].filter(([, slot]) => !isPartiallyAdded(slot)).map(([slotName]) => slotName);
    return names.find((candidate) => seriesOf(candidate) === seriesOf(name)) ?? names[0];
  }

  async #create(desired: Revision): Promise<void> {
    const { engine } = this.#context;
    const name = nameOf(desired);
    const [first = ''] = this.#slots.keys();
    const template = this.#findTemplate(name) ?? first;
    const spec = await pinImage(engine, desired);
    const sources = writableSources(spec.mounts).join(' and ');
    if (sources !== '' && this.#slots.size === 1)
      this.warnings.push(`${name} and ${template} will both write to ${sources}`);
    const run = async (): Promise<void> => {
      await this.replacements.verify();
      // The container that serves as the template may still have its temporary name, if it is going to be removed.
      const sibling = (await engine.findContainer(template)) ? template : nextName(template);
      await this.replacements.include(await addReplica(spec, sibling, this.#context));
    };
    this.steps.push({ text: `add ${name}`, run });
    this.#started.add(name);
  }

  /**
   * Plans to remove a container. Rejects with `refused` if the container is in service and none of the containers in
   * `remaining` would be, because the service would then be down.
   */
  async remove(name: string, remaining: readonly string[]): Promise<void> {
    const { service, stopTimeoutMs } = this.#request;
    const slot = this.#slots.get(name);
    if (!slot) return;
    const checks = [name, ...remaining].map((candidate) => this.#isServing(candidate));
    const [isServing, ...areRemainingServing] = await Promise.all(checks);
    if (isServing && !areRemainingServing.includes(true))
      throw new ZkdError('refused', `Cannot remove "${name}": no remaining container of "${service}" is in service`, {
        suggestions: [cmd`zkd containers ls ${service}`],
        details: { container: name, remaining },
      });
    for (const container of [slot.next, slot.container]) {
      if (!container) continue;
      const run = async (): Promise<void> => {
        await this.replacements.verify();
        await removeReplica(container, stopTimeoutMs, this.#context);
      };
      this.steps.push({ text: `drain and remove ${container.name}`, run });
    }
  }

  async #isServing(name: string): Promise<boolean> {
    if (this.#started.has(name)) return true;
    const container = this.#slots.get(name)?.container;
    if (container?.state !== 'running' || container.health === 'unhealthy') return false;
    if (isDrained(this.#marks, container.id)) return false;
    const instance = await findInstance(container.id, this.#context);
    const queryBalancers = await createBalancerQuery(instance, () => false, this.#context);
    return (await queryBalancers()).every(({ state }) => state !== 'down');
  }
}
