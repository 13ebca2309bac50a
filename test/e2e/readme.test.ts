/** The README's tour and the tutorial work as written, and print what they show. */
// @module-tag script
import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { removeContainers } from '../support/app-containers.js';
import { isSoak, itInSoak } from '../support/run/long-forms.js';
import { expectNothingLeft, IMAGE, useEnsembles } from '../support/scenario.js';
import { followSteps, readSteps } from '../support/scenarios/manual-steps.js';

const ensembles = useEnsembles();
/** Other tests share the engine and the ports, and no image can be pulled. */
const SETTINGS = { ZKD_CLUSTER_IMAGE: IMAGE, ZKD_CLIENT_PORT: 'auto' };

const readPage = (path: string): Promise<string> => readFile(new URL(`../../${path}`, import.meta.url), 'utf8');

async function followTour(settings: Readonly<Record<string, string>>): Promise<void> {
  const name = ensembles.name();
  const [, tour = ''] = /^## A short tour\n(.*?)^## /ms.exec(await readPage('README.md')) ?? [];
  const steps = readSteps(tour.replaceAll(/\bzk\b/g, name));
  expect(steps.length).toBeGreaterThan(5);
  expect(await followSteps(steps, { ...SETTINGS, ...settings, ZKD_CLUSTER: name })).toEqual([]);
  await expectNothingLeft(name);
}

it("the README's tour works as written", () => followTour(isSoak ? {} : { ZKD_SIZE: '1' }));

itInSoak('the tour works on a secure ensemble', () => followTour({ ZKD_SECURE: 'true', ZKD_SIZE: '1' }));

it('the tutorial works as written, and prints what it shows', async () => {
  const name = ensembles.name();
  const service = `${name}-shop`;
  ensembles.defer(() => removeContainers(`${service}-`));
  const page = await readPage('docs/getting-started.md');
  const steps = readSteps(page.replaceAll(/\btutorial\b/g, name).replaceAll(/\bshop\b/g, service));
  const failures = await followSteps(steps, SETTINGS);
  // This is the status while the leader is dead.
  expect(failures).toEqual([expect.stringMatching(/^zkd cluster status: exit 10\n/)]);
  await expectNothingLeft(name);
});
