/** Removes the application containers of a test, whose names start with the name of its ensemble. */
import { docker } from './scenario.js';

/** Removes every container whose name has this prefix, running or not, with its anonymous volumes. */
export async function removeContainers(prefix: string): Promise<void> {
  const found = await docker('ps', '--all', '--quiet', '--filter', `name=^${prefix}`);
  if (found !== '') await docker('rm', '--force', '--volumes', ...found.split('\n'));
}
