/** Ensembles on a swarm that this engine cannot see. They must not count as absent. */
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { parseVolumeName } from '../model/names.js';

/**
 * A worker of a swarm has the network of an ensemble there, but does not know its members. New ones of the same name
 * would join that network, and disturb the others.
 */
export async function refuseWorker(engine: Engine, name: string): Promise<void> {
  try {
    await engine.swarm.listHosts();
  } catch (error) {
    if (!(error instanceof ZkdError && hasReason(error, 'no-manager'))) throw error;
    throw new ZkdError('refused', `Ensemble "${name}" runs on a swarm, and this engine is not one of its managers`, {
      suggestions: error.suggestions,
      details: { ...error.details, cluster: name },
    });
  }
}

/** On its host, such a volume has a random end. */
export const isOfSwarmMember = (cluster: string, volume: string): boolean =>
  /\.[0-9a-f]{8}$/.test(volume) && parseVolumeName(cluster, volume.slice(0, -9)) !== undefined;

export async function refuseLocked(engine: Engine, name: string): Promise<void> {
  await engine.swarm.listHosts().catch((cause: unknown) => {
    if (!hasReason(cause, 'swarm-locked')) return;
    throw new ZkdError('refused', `Ensemble "${name}" may be on the swarm, which is locked`, {
      cause,
      suggestions: [cmd`docker swarm unlock`],
      details: { reason: 'swarm-locked', cluster: name },
    });
  });
}
