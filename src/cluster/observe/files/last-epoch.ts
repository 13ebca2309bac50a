/** Determines which epoch an ensemble has reached, even if it has no quorum. */
import type { Engine } from '../../../engine/index.js';
import { observe } from '../observe.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

const ACCEPTED_EPOCH = '/data/version-2/acceptedEpoch';

/** Returns the highest epoch in the files of the members that this engine can read; 0 if there is none. */
export async function readLastEpoch(engine: Engine, name: string): Promise<number> {
  const { members } = await observe(engine, name);
  const files = await Promise.all(
    Array.from(members.values(), ({ container }) =>
      engine
        .readFile(container.id, ACCEPTED_EPOCH)
        .catch(ignoreError('The epoch is taken from the members that can be read')),
    ),
  );
  const epochs = files
    .map((content) => content?.toString('utf8').trim() ?? '')
    .filter((text) => /^\d{1,9}$/.test(text));
  return Math.max(0, ...epochs.map(Number));
}
