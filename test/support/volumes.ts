/** Removes the volumes of a test. */
import { vi } from 'vitest';
import { docker } from './scenario.js';

/** Removes those of the volumes that exist. It retries, because the doctor of another test mounts unused volumes. */
export async function removeVolumes(...names: string[]): Promise<void> {
  if (names.length === 0) return;
  await vi.waitFor(() => docker('volume', 'rm', '--force', ...names), { timeout: 60_000, interval: 1000 });
}
