/** Detects ensembles on a swarm that this engine cannot see, so that they are not reported as missing. */
import type { Engine, NetworkSummary, VolumeSummary } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { parseVolumeName, LABEL } from '../model/names.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

/**
 * Rejects with `refused` if the engine's networks or volumes suggest that the ensemble runs on a swarm, where this
 * engine cannot see its record.
 */
export async function assertNotHidden(
  engine: Engine,
  name: string,
  networks: readonly NetworkSummary[],
  volumes: readonly VolumeSummary[],
): Promise<void> {
  const hasOverlayNetwork = networks.some(
    ({ labels, driver }) => labels[LABEL.cluster] === name && driver === 'overlay',
  );
  if (hasOverlayNetwork) await assertIsManager(engine, name);
  const hasSwarmVolume = volumes.some((volume) => isSwarmMemberVolume(name, volume.name));
  if (hasSwarmVolume) await assertSwarmUnlocked(engine, name);
}

/**
 * Rejects if the engine is a swarm worker, which sees an ensemble's network but not its members. New members with the
 * same names would join that network and disrupt the existing ones.
 */
async function assertIsManager(engine: Engine, name: string): Promise<void> {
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

/** Returns whether a volume belongs to a member on a swarm. On its host, such a volume has a random suffix. */
const isSwarmMemberVolume = (cluster: string, volume: string): boolean =>
  /\.[0-9a-f]{8}$/.test(volume) && parseVolumeName(cluster, volume.slice(0, -9)) !== undefined;

async function assertSwarmUnlocked(engine: Engine, name: string): Promise<void> {
  await engine.swarm.listHosts().catch((cause: unknown) => {
    if (!hasReason(cause, 'swarm-locked')) {
      logIgnoredError('Only a locked swarm can hide an ensemble here', cause);
      return;
    }
    throw new ZkdError('refused', `Ensemble "${name}" may be on the swarm, which is locked`, {
      cause,
      suggestions: [cmd`docker swarm unlock`],
      details: { reason: 'swarm-locked', cluster: name },
    });
  });
}
