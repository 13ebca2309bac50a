/** Follows the tutorial in a real terminal. */
// @module-tag script
import { expect, it } from 'vitest';
import { removeContainers } from '../support/app-containers.js';
import { docker, expectNothingLeft, IMAGE, useEnsembles } from '../support/scenario.js';
import { readManual } from '../support/scenarios/manual-section.js';
import { followSteps, readSteps } from '../support/scenarios/manual-steps.js';

const ensembles = useEnsembles();
/** Other tests share the engine and the ports, and no image can be pulled. */
const SETTINGS = { ZKD_CLUSTER_IMAGE: IMAGE, ZKD_CLIENT_PORT: 'auto' };

it('the tutorial works as written, and prints what it shows', async () => {
  const name = ensembles.name();
  const service = `${name}-shop`;
  ensembles.defer(() => removeContainers(`${service}-`));
  const page = readManual('docs/getting-started.md');
  const steps = readSteps(page.replaceAll(/\btutorial\b/g, name).replaceAll(/\bshop\b/g, service));
  let mounted: string[] = [];
  const readVolumes = async (): Promise<void> => {
    const names = await docker(
      'inspect',
      '--format',
      '{{range .Mounts}}{{.Name}} {{end}}',
      `${service}-1`,
      `${service}-2`,
    );
    mounted = names.trim().split(/\s+/);
  };
  const observed = steps.map((step) =>
    step.command.startsWith('zkd cluster down') ? { ...step, before: readVolumes } : step,
  );
  const failures = await followSteps(observed, SETTINGS);
  const remaining = await docker('volume', 'ls', '--quiet');
  expect(mounted).toHaveLength(6);
  expect(mounted.filter((volume) => remaining.includes(volume))).toEqual([]);
  // This is the status while the leader is dead.
  expect(failures).toEqual([expect.stringMatching(/^zkd cluster status: exit 10\n/)]);
  await expectNothingLeft(name);
});
