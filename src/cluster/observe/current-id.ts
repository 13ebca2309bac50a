/** Finds out whether a particular ensemble still exists, as opposed to a later one with the same name. */
import type { Engine } from '../../engine/index.js';
import { LABEL } from '../model/names.js';
import { observe } from './observe.js';

/**
 * Returns the id that the ensemble has now, or undefined if it was removed with its data. The id changes only when an
 * ephemeral ensemble is restored. This usually takes one request, so it can be polled.
 */
export async function findCurrentId(engine: Engine, name: string, id: string): Promise<string | undefined> {
  const volumes = await engine.listVolumes({ labels: { [LABEL.ensemble]: id } });
  if (volumes.length > 0) return id;
  const { record, restore, members } = await observe(engine, name);
  if (restore || record?.ensemble === id) return id;
  const isRestored = [...members.values()].some(({ container }) => LABEL.restore in container.labels);
  return isRestored && record?.settings.ephemeral ? record.ensemble : undefined;
}
