/** The last part of `containers run --wait`. */
import { step } from '../../runtime/step-observer.js';
import { findBalancers, type Balancer } from '../balancer/index.js';
import { hasAddress } from '../registry/index.js';
import { awaitServing } from './await-serving.js';
import { findServingBalancers, findInstance, type ServingContext } from './instance.js';

/**
 * Waits until the running balancers of a service send requests to these registered containers. Rejects like
 * `awaitServing`.
 */
export async function awaitBalanced(service: string, ids: readonly string[], context: ServingContext): Promise<void> {
  const isOfService = ({ creation }: Balancer): boolean => creation.service === service;
  const onEngine = await findBalancers(context.engine);
  // Their owners are found with the registry's id, which a user without balancers may not be allowed to read.
  if (!onEngine.some(isOfService)) return;
  const serving = await findServingBalancers(context);
  const names = serving.filter(isOfService).map(({ name }) => name);
  if (names.length === 0) return;
  await step(context, `wait for ${names.join(', ')}`, async () => {
    for (const id of ids) {
      const instance = await findInstance(id, context);
      // A container that has exited with 0 has caused only a warning, and a worker is no server.
      if (instance.container.exitCode !== 0 && instance.registrations.some(hasAddress))
        await awaitServing(instance, context);
    }
  });
}
