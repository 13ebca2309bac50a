/** Finds the skipped replicas that would use an old file once they are back in service. */
import type { Engine } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { Skip } from './skips.js';

export async function selectOutdated(
  engine: Engine,
  skips: readonly Skip[],
  { path, content }: { readonly path: string; readonly content: Buffer },
): Promise<Skip[]> {
  const isOutdated = async ({ container: name }: Skip): Promise<boolean> => {
    const container = await engine.findContainer(name);
    if (!container || container.state === 'removing' || container.state === 'dead') return false;
    const only = (error: unknown): boolean => !hasReason(error, 'unreachable');
    const file = await engine.readFile(container.id, path).catch(ignoreError('It may have the old file', { only }));
    return !file?.equals(content);
  };
  const outdated: Skip[] = [];
  for (const skip of skips) if (skip.isReplica && (await isOutdated(skip))) outdated.push(skip);
  return outdated;
}
