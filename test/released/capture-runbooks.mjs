// Records the runbooks that a release writes for containers, hosts and Kubernetes, and what a killed one leaves behind.
// Usage, as root: node test/released/capture-runbooks.mjs vN COMMIT
// It overwrites nothing, because samples are never changed. It needs `bin/setup --with-tests`.
import { rmSync } from 'node:fs';
import { buildRelease, replaceMachineValues, saveSamples, work } from './capture/release.mjs';
import {
  captureContainerRunbooks,
  captureHostRunbooks,
  captureKubernetesRunbooks,
  replaceRunbookPaths,
} from './capture/runbooks.mjs';

/** Runs a capture, and then removes the servers that it has started. */
async function withCleanUp(capture) {
  const steps = [];
  try {
    await capture((step) => steps.unshift(step));
  } finally {
    for (const step of steps) await step().catch(console.error);
  }
}

try {
  await buildRelease();
  await replaceMachineValues();
  replaceRunbookPaths();
  await withCleanUp(captureContainerRunbooks);
  await withCleanUp(captureHostRunbooks);
  await withCleanUp(captureKubernetesRunbooks);
  await saveSamples();
} finally {
  rmSync(work, { recursive: true, force: true });
}
