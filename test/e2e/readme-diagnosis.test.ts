/** Follows the README through an outage and a delete. */
// @module-tag script
import { expect, it } from 'vitest';
import { IMAGE, useEnsembles } from '../support/scenario.js';
import { readManual } from '../support/scenarios/manual-section.js';
import { followSteps, readSteps } from '../support/scenarios/manual-steps.js';

const ensembles = useEnsembles();

it("the README's diagnosis and undo work as written, and print what they show", async () => {
  const name = ensembles.name();
  const section = readManual('README.md', 'Diagnose an outage, and undo a delete');
  const shown = readSteps(section.replaceAll(/\bzk\b/g, name));
  const confirmed = shown.map((step) =>
    step.command.startsWith('zkd znode restore') ? { ...step, command: `${step.command}\ny` } : step,
  );
  const steps = [{ command: 'zkd cluster up', shown: [] }, ...confirmed];
  const failures = await followSteps(steps, { ZKD_CLUSTER_IMAGE: IMAGE, ZKD_CLIENT_PORT: 'auto', ZKD_CLUSTER: name });
  expect(failures).toEqual([expect.stringMatching(/^zkd doctor: exit 10\n/)]);
  await ensembles.removeAll();
});
