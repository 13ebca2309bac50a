/**
 * The global setup of the tests on a real engine. It fails with a clear message if there is no engine, and removes the
 * leftovers of an interrupted run. After the tests it removes the shared ensembles.
 */
import { openEngine } from '../../../src/engine/index.js';
import { sweepTestEnsembles } from '../ensembles.js';

export default async function setup(): Promise<() => Promise<void>> {
  const engine = await openEngine();
  try {
    await engine.info();
  } catch (error) {
    throw new Error(
      `These tests need a container engine; bin/setup --yes brings one. ${error instanceof Error ? error.message : String(error)}`,
      { cause: error },
    );
  }
  const sweep = async (): Promise<void> => {
    if (!process.env['ZKD_KEEP_FAILED']) await sweepTestEnsembles(engine);
  };
  await sweep();
  return async () => {
    await sweep();
    await engine.close();
  };
}
