/** Cleans up after a failed `up`. Removes only what that run created. */
import type { VolumeSummary } from '../../engine/index.js';
import { messageOf } from '../../errors.js';
import { placementOf } from '../placement/placement-of.js';
import type { ApplyRequest } from './apply-context.js';
import { isTakenOver } from './name-reservation.js';
import { LABEL } from '../model/names.js';
import { SETTINGS_VOLUME } from '../model/record.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export const LEFT_TO_ANOTHER_ZKD = 'everything (another zkd process is still using it)';

type CleanupContext = Required<Pick<ApplyRequest, 'engine' | 'created' | 'observed' | 'plan'>>;

/**
 * Lists the ensemble's volumes that did not exist before. This includes volumes that the engine left behind when it
 * failed to create their container.
 */
export async function listCreatedVolumes({
  engine,
  observed,
  plan,
}: Omit<CleanupContext, 'created'>): Promise<VolumeSummary[]> {
  const existingVolumes = new Set([...observed.volumes.values()].map(({ name }) => name));
  const mountedVolumes = new Set(
    [...observed.members.values()].flatMap(({ container }) => Object.values(container.volumes)),
  );
  const current = await engine.listVolumes({ labels: { [LABEL.ensemble]: plan.record.ensemble } });
  // Keep the volume that stores the settings: members that were already changed need it.
  return current.filter(
    ({ name, labels }) =>
      !existingVolumes.has(name) && !mountedVolumes.has(name) && labels[LABEL.volume] !== SETTINGS_VOLUME,
  );
}

/**
 * Removes what this run created: containers with their anonymous volumes, named volumes that did not exist before, and
 * the network. Continues after failures, and returns the names of what is left. Removes nothing if another zkd process
 * has taken over the ensemble.
 */
export async function removeCreatedResources({ engine, created, observed, plan }: CleanupContext): Promise<string[]> {
  const leftovers: string[] = [];
  const hasNewOwner = await isTakenOver(engine, plan.record, { observed, created: created.containers }).catch(
    ignoreError('The cleanup reports each resource that it cannot remove', { fallback: false }),
  );
  if (hasNewOwner) return [LEFT_TO_ANOTHER_ZKD];
  const attempt = async (name: string, work: () => Promise<void>): Promise<void> => {
    try {
      await work();
    } catch (error) {
      leftovers.push(`${name} (${messageOf(error)})`);
    }
  };
  await Promise.all(
    created.containers.map((id) =>
      attempt(`container ${id.slice(0, 12)}`, () =>
        engine.removeContainer(id, { force: true, anonymousVolumes: true }),
      ),
    ),
  );
  if (!observed.record)
    await attempt('keys', async () => placementOf(engine, plan.record.settings).removeSecrets?.(plan.record));
  await attempt('volumes', async () => {
    const volumes = await listCreatedVolumes({ engine, observed, plan });
    await Promise.all(volumes.map(({ name }) => attempt(`volume ${name}`, () => engine.removeVolume(name))));
  });
  await Promise.all(created.networks.map((id) => attempt(`network ${plan.network}`, () => engine.removeNetwork(id))));
  return leftovers;
}
