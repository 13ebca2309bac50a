/** Finds and removes balancers. */
import { isUp, type Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { ChangePlan } from '../../runtime/change.js';
import { cmd, type Advice } from '../../runtime/text/suggestion.js';
import { defaultNameOf } from './model/names.js';
import { findSuccessor, newerBalancerError, type Balancer } from './observe.js';

/** Returns the error that explains why no balancer of this name was found. */
export async function balancerNotFoundError(engine: Engine, name: string): Promise<ZkdError> {
  const container = await engine.findContainer(name);
  const newer = container && newerBalancerError(container);
  const message = `Balancer "${name}" does not exist on this engine`;
  return newer ?? new ZkdError('not-found', message, { suggestions: [cmd`zkd lb ls`], details: { balancer: name } });
}

/** Selects balancers by container name, default name or service. */
export function selectBalancers(balancers: readonly Balancer[], names: readonly string[]): Balancer[] {
  return balancers.filter(({ name, creation }) => {
    const ownNames = [name, defaultNameOf(name, creation), creation.service];
    return names.some((candidate) => ownNames.includes(candidate));
  });
}

/**
 * Plans the removal of a balancer's container. A running balancer is removed only with `force`, which closes its
 * connections; otherwise this rejects with `refused`.
 */
export async function planRemoval(
  engine: Engine,
  balancer: Balancer,
  options: { readonly force: boolean },
): Promise<ChangePlan<void>> {
  const { name, container, creation } = balancer;
  if (isUp(container) && !options.force) {
    throw new ZkdError('refused', `Balancer "${name}" is still running`, {
      suggestions: [cmd`zkd lb rm ${name} --force`],
      details: { balancer: name, override: '--force' },
    });
  }
  // An `up` that was killed during a replacement may have left a second container.
  const successor = await findSuccessor(engine, name, creation.service);
  const names = successor ? [name, successor.name] : [name];
  return {
    steps: names.map((containerName) => `remove container ${containerName}`),
    preview: () => undefined,
    async apply() {
      await engine.removeContainer(container.id, { force: options.force, anonymousVolumes: true });
      if (successor) await engine.removeContainer(successor.container.id, { force: true, anonymousVolumes: true });
    },
  };
}

/** Returns the command that removes this balancer, whichever ensemble the user's variables select. */
export function removalCommand({ name, creation: { registry } }: Balancer): Advice {
  const owner = registry.cluster === null ? [] : ['--cluster', registry.cluster];
  return cmd`zkd lb rm ${name} --force ${owner}`;
}
