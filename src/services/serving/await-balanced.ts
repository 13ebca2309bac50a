/** The last part of `containers run --wait`. */
import { step } from '../../runtime/step-observer.js';
import { hasAddress } from '../registry/index.js';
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
    for (const id of ids) {
      const instance = await findInstance(id, context);
      // A container that has exited with 0 has caused only a warning, and a worker is no server.
      if (instance.container.exitCode !== 0 && instance.registrations.some(hasAddress))
        await awaitServing(instance, context);
    }
  });
}
