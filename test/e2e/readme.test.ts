/** Follows the README in a real terminal. Other tests cover the lines that install zkd. */
// @module-tag script
// @module-tag short
import { expect, it } from 'vitest';
import { removeContainers } from '../support/app-containers.js';
import { expectNothingLeft, IMAGE, useEnsembles } from '../support/scenario.js';
import { readManual } from '../support/scenarios/manual-section.js';
import { followSteps, readSteps } from '../support/scenarios/manual-steps.js';

const ensembles = useEnsembles();

it('the README works from top to bottom, and prints what it shows', async () => {
  const name = ensembles.name();
  // With a longer name, the table would lose a column that the README shows.
  const service = `${name}-bill`;
  ensembles.defer(() => removeContainers(`${service}-`));
  const page = readManual('README.md')
    .replaceAll(/\bzk\b/g, name)
    .replaceAll(/\bbilling\b/g, service)
    .replaceAll('nginx:1.28', `${IMAGE} sleep 600`);
  const shown = readSteps(page.slice(page.indexOf('## Start an ensemble')));
  const steps = shown.map((step) =>
    step.command.startsWith('zkd znode restore') ? { ...step, command: `${step.command}\ny` } : step,
  );
  // Other tests share the engine and the ports, and no image can be pulled.
  const failures = await followSteps(steps, { ZKD_CLUSTER_IMAGE: IMAGE, ZKD_CLIENT_PORT: 'auto', ZKD_CLUSTER: name });
  expect(failures).toEqual([expect.stringMatching(/^zkd doctor: exit 10\n/)]);
  await expectNothingLeft(name);
});
