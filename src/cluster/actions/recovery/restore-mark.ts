/** Manages the volume that marks an ensemble during a restore. While it exists, only a restore starts the members. */
import type { Engine } from '../../../engine/index.js';
import { restoreVolumeName } from '../../model/names.js';
import { restoreMarkLabels, type RestoreMark } from '../../model/record.js';
import { observe } from '../../observe/observe.js';
import type { Placement } from '../../placement/placement.js';

/** Creates the mark, and only then removes earlier marks, so that the ensemble is never unmarked. */
export async function setRestoreMark(
  engine: Engine,
  placement: Placement,
  name: string,
  mark: RestoreMark,
): Promise<void> {
  const { restore } = await observe(engine, name);
  const volume = restoreVolumeName(name, mark.id);
  await placement.createLabelVolume(volume, restoreMarkLabels(name, mark));
  const earlier = (restore?.volumes ?? []).filter((other) => other.name !== volume);
  await Promise.all(earlier.map((other) => engine.removeVolume(other.name)));
}

export async function removeRestoreMark(engine: Engine, name: string): Promise<void> {
  const { restore } = await observe(engine, name);
  await Promise.all((restore?.volumes ?? []).map((volume) => engine.removeVolume(volume.name)));
}
