/** Makes zkd and its watchdog see processes as they would on macOS. */
import { fileURLToPath } from 'node:url';

const PRELOAD = fileURLToPath(new URL('without-proc.cjs', import.meta.url));
export const PS_WITHOUT_ENVIRONMENTS = fileURLToPath(new URL('ps-without-environments', import.meta.url));

/** Variables for a zkd that has no /proc and no programs in `PATH`, and whose ps shows no environments. */
export const LIKE_MACOS = {
  NODE_OPTIONS: `--require ${JSON.stringify(PRELOAD)}`,
  TEST_PS: PS_WITHOUT_ENVIRONMENTS,
  PATH: '/no-such-folder',
} as const;
