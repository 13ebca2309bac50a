/** Finds the ensembles to which volumes belong. */
import type { Engine } from '../../engine/index.js';
import { LABEL } from '../model/names.js';
import type { Settings } from '../model/settings.js';
import { observe } from './observe.js';

/** Returns the current settings of the ensembles that own one of these volumes. */
export async function findSettingsOfVolumes(engine: Engine, names: readonly string[]): Promise<Settings[]> {
  if (names.length === 0) return [];
  const volumes = await engine.listVolumes({ names });
  const clusters = new Set(volumes.flatMap(({ labels }) => labels[LABEL.cluster] ?? []));
  const ensembles = await Promise.all([...clusters].map((cluster) => observe(engine, cluster)));
  return ensembles.flatMap(({ record }) => record?.settings ?? []);
}
