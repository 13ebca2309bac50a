/** Plans the replacements of one rollout, and checks that its new containers keep working. */
import {
  describeState,
  isUp,
  type ContainerDetails,
  type ContainerSpec,
  type ContainerSummary,
} from '../engine/index.js';
import { ZkdError } from '../errors.js';
import { readLogTail, readMarks, SERVICE_LABEL } from '../registry/index.js';
import { cmd } from '../runtime/text/suggestion.js';
import { describeLosses } from './carry-over.js';
import { findInstance, createBalancerQuery, type DeploymentContext } from './instance.js';
import { checkOrder, findExclusiveSources } from './order.js';
import { isReplacement, replaceContainer, revertReplacement, type Order } from './replace.js';
import { stopWithTimeout } from './drain-and-stop.js';

export interface ReplaceOptions {
  /** The order of starting and stopping. By default it depends on the volumes of each container. */
  readonly order?: Order;
  /** How long a container may take to stop. By default its own stop timeout applies. */
  readonly stopTimeoutMs?: number;
}

export interface Step {
  readonly text: string;
  readonly run: () => Promise<void>;
}

/** The exit codes after `docker stop`: a clean exit, SIGKILL and SIGTERM. */
const STOP_EXIT_CODES: readonly (number | null)[] = [0, 137, 143];

export class Replacements {
  readonly #service: string;
  readonly #options: ReplaceOptions;
  readonly #context: DeploymentContext;
  /** The new containers by id, as they were when they were accepted. */
  readonly #accepted = new Map<string, Pick<ContainerDetails, 'name' | 'restarts'>>();

  constructor(service: string, options: ReplaceOptions, context: DeploymentContext) {
    this.#service = service;
    this.#options = options;
    this.#context = context;
  }

  /**
   * Plans one replacement. `spec` has the final settings. `runningNextId` is the new container, if a killed rollout has
   * left it running. Rejects with `refused` if the two containers would have to run at the same time, but cannot.
   */
  async plan(old: ContainerSummary, spec: ContainerSpec, runningNextId: string | undefined): Promise<Step> {
    const { engine, observer } = this.#context;
    const { stopTimeoutMs } = this.#options;
    const exclusive = (await findExclusiveSources(engine, old, spec)).join(' and ');
    const order = this.#options.order ?? (exclusive === '' ? 'start-first' : 'stop-first');
    if (runningNextId === undefined) await checkOrder(engine, old, spec, order);
    for (const loss of describeLosses(old, spec)) observer.warn(loss);
    const reason = exclusive === '' ? '' : `, because it is the only replica that writes to ${exclusive}`;
    return {
      text: order === 'stop-first' ? `replace ${old.name} (stop it first${reason})` : `replace ${old.name}`,
      run: async () => {
        if (order === 'stop-first' && isUp(old))
          observer.warn(`${old.name} is unavailable until its replacement is ready: it is stopped first${reason}`);
        const verify = (next: ContainerDetails | undefined): Promise<void> => this.verify(next);
        const replacement = { old, spec, runningNextId, order, stopTimeoutMs, verify };
        const { id, restarts } = await replaceContainer(replacement, this.#context);
        this.#accepted.set(id, { name: old.name, restarts });
      },
    };
  }

  /**
   * Plans to remove the new container that a killed rollout has left behind, and to put the old one back into service.
   */
  planRevert(old: ContainerSummary, next: ContainerSummary): Step {
    const { engine, session } = this.#context;
    const { stopTimeoutMs } = this.#options;
    return {
      text: isUp(old) ? `remove ${next.name}` : `remove ${next.name}, and restore ${old.name}`,
      run: async () => {
        const marks = await readMarks(session, (await engine.identify()).id);
        // The engine may still be stopping the old container, and would ignore a start until it has stopped.
        if (marks.has(`replaced-${old.id}`)) await stopWithTimeout(old.id, stopTimeoutMs, engine);
        await revertReplacement({ old, stopTimeoutMs }, next.id, this.#context);
      },
    };
  }

  /**
   * Adds a container that is already up to date to the containers that `verify` checks. A rollout may have stopped
   * because this container failed. Without the check, repeating that rollout would go on to replace the other
   * containers.
   */
  async include(container: ContainerSummary): Promise<void> {
    const { engine, session, observer } = this.#context;
    if (!isReplacement(container)) return;
    const current = await engine.findContainer(container.id);
    const marks = await readMarks(session, (await engine.identify()).id);
    if (!current || marks.has(`drained-${current.id}`) || marks.has(`replaced-${current.id}`)) return;
    const mayBeStopped =
      current.state === 'exited' && STOP_EXIT_CODES.includes(current.exitCode) && !current.outOfMemory;
    if (mayBeStopped || current.state === 'paused') observer.warn(`${container.name} is up to date, but not running`);
    else this.#accepted.set(current.id, { name: container.name, restarts: current.restarts });
  }

  /**
   * Checks the new containers, and rejects with `timeout` if one has failed. Call this before each removal, and at the
   * end. `next` is the new container of the replacement in progress.
   */
  async verify(next?: ContainerDetails): Promise<void> {
    const { engine } = this.#context;
    const containers = new Map(this.#accepted);
    if (next) containers.set(next.id, next);
    const results = await Promise.all(
      [...containers].map(async ([id, { name, restarts }]) => {
        const cause = await this.#findFailure(id, restarts);
        return cause === undefined ? [] : [{ container: name, cause, log: await readLogTail(engine, id) }];
      }),
    );
    const failures = results.flat();
    if (failures.length === 0) return;
    const lines = failures.flatMap(({ container, cause, log }) => [
      `Container "${container}" has failed since it was rolled out: ${cause}`,
      ...log.map((line) => `  | ${line}`),
    ]);
    throw new ZkdError('timeout', lines.join('\n'), {
      suggestions: this.#accepted.size > 0 ? [cmd`zkd containers rollout ${this.#service} --undo`] : [],
      details: { lacking: failures },
    });
  }

  async #findFailure(id: string, restarts: number): Promise<string | undefined> {
    const current = await this.#context.engine.findContainer(id);
    if (!current) return 'it has been removed';
    if (current.exitCode !== null)
      return `it has exited with code ${current.exitCode}${current.outOfMemory ? ' (out of memory)' : ''}`;
    if (current.state !== 'running') return `it ${describeState(current.state)}`;
    if (current.restarts > restarts) return 'it has exited, and the engine has restarted it';
    if (current.health === 'unhealthy' && current.labels[SERVICE_LABEL.health] !== 'ignore') return 'it is unhealthy';
    const instance = await findInstance(id, this.#context);
    const queryBalancers = await createBalancerQuery(instance, () => false, this.#context);
    const down = (await queryBalancers()).find(({ state }) => state === 'down');
    return down && `it fails the health check of balancer "${down.balancer}"`;
  }
}
