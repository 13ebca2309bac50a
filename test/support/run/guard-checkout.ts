/** The global setup that fails a run whose tests have written into the checkout. */
import type { TestProject } from 'vitest/node';
import { trackWrites } from './checkout.js';

export default function setup({ vitest: { config, logger } }: TestProject): (() => void) | undefined {
  // Files are expected to change with `--watch` and `--update`.
  if (config.watch || config.snapshotOptions.updateSnapshot === 'all') return undefined;
  const listWrites = trackWrites(config.root);
  return () => {
    const paths = listWrites();
    if (paths.length === 0) return;
    logger.error('FAILED: these paths of the checkout have changed during the run:');
    for (const path of paths) logger.error(`  ${path}`);
    logger.error('Unless you changed them, a test did. Give that test a temporary folder, also as the cwd of zkd.');
    process.exitCode = 1;
  };
}
