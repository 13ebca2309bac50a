/** Reads the secrets of a swarm, whose content the engine's API does not return. */
import type { Engine } from '../../engine/index.js';
import { VOLUME_KINDS, volumeTarget } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';

/** Reads a secret by running a short swarm job with the ensemble's image. */
export function readSwarmSecret(engine: Engine, record: EnsembleRecord, name: string): Promise<string | undefined> {
  const job = {
    image: record.image.everywhere ?? record.image.id,
    folders: [...VOLUME_KINDS.map(volumeTarget), '/logs'],
  };
  return engine.swarm.readSecret(name, job);
}
