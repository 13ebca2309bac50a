/** The last part of `containers run --wait` and `compose up`. */
import { step } from '../../runtime/step-observer.js';
import { selectServed, type Balancer } from '../balancer/index.js';
import { hasAddress, listRegistrations, viewEngine } from '../registry/index.js';
import { awaitServing } from './await-serving.js';
import { findServingBalancers, findInstance, type ServingContext } from './instance.js';

/**
 * Waits until the running balancers of a service send requests to these registered containers. Rejects like
 * `awaitServing`.
 */
export async function awaitBalanced(service: string, ids: readonly string[], context: ServingContext): Promise<void> {
  const serving = await findServingBalancers([service], context);
  const names = serving.map(({ name }) => name);
  if (names.length === 0) return;
  await step(context, `wait for ${names.join(', ')}`, async () => {
    const served = await listServed(service, serving, context);
    for (const id of new Set(ids).difference(served)) {
      const instance = await findInstance(id, context);
      // A container that has exited with 0 has caused only a warning, and a worker is no server.
      if (instance.container.exitCode !== 0 && instance.registrations.some(hasAddress))
        await awaitServing(instance, context);
    }
  });
}

/** Returns the ids of the healthy containers that all of these balancers serve. Each query of one starts a process. */
async function listServed(
  service: string,
  balancers: readonly Balancer[],
  context: ServingContext,
): Promise<Set<string>> {
  const { engine, session, root } = context;
  const { registrations } = await listRegistrations(session, { root, service }, viewEngine(engine));
  const usable = registrations.filter(hasAddress).filter((record) => record.usable);
  const byContainer = Map.groupBy(usable, ({ container }) => container?.id ?? '');
  const candidates = Array.from(byContainer, ([id, endpoints]) => ({ id, endpoints }));
  const selections = await Promise.all(balancers.map((balancer) => selectServed(engine, balancer, candidates)));
  const served = candidates.filter((candidate) => selections.every((selected) => selected.includes(candidate)));
  return new Set(served.map(({ id }) => id));
}
