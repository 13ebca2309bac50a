/** The README's commands and the tutorial work as written, and print what they show. */
// @module-tag script
import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { removeContainers } from '../support/app-containers.js';
import { docker, expectNothingLeft, IMAGE, useEnsembles } from '../support/scenario.js';
import { sectionOf } from '../support/scenarios/manual-section.js';
import { followSteps, readSteps } from '../support/scenarios/manual-steps.js';

const ensembles = useEnsembles();
/** Other tests share the engine and the ports, and no image can be pulled. */
const SETTINGS = { ZKD_CLUSTER_IMAGE: IMAGE, ZKD_CLIENT_PORT: 'auto' };

const readPage = (path: string): Promise<string> => readFile(new URL(`../../${path}`, import.meta.url), 'utf8');

/** Creates the containers and the lock that the README shows, as the tutorial does. */
const PREPARATION = `\`\`\`sh
zkd containers agent --explicit --detach
zkd containers run --service shop --port 8080 --replicas 2 --wait ${IMAGE} -- sleep 3600
zkd lock run /locks/migrate --quiet -- sleep 3600 </dev/null &
zkd lock run /locks/migrate --quiet -- sleep 3600 </dev/null &
zkd znode wait /locks/migrate --children 2
\`\`\``;
const CLEAN_UP = `\`\`\`sh
kill %1 %2
wait
docker rm --force --volumes shop-1 shop-2
zkd cluster down zk --volumes
\`\`\``;

it("the README's three commands work as written, and print what they show", async () => {
  const name = ensembles.name();
  const service = `${name}-shop`;
  ensembles.defer(() => removeContainers(`${service}-`));
  const stepsOf = (text: string) => readSteps(text.replaceAll(/\bzk\b/g, name).replaceAll(/\bshop\b/g, service));
  const shown = stepsOf(sectionOf(await readPage('README.md'), 'Three commands'));
  expect(shown).toHaveLength(3);
  const steps = [...shown.toSpliced(1, 0, ...stepsOf(PREPARATION)), ...stepsOf(CLEAN_UP)];
  expect(await followSteps(steps, { ...SETTINGS, ZKD_CLUSTER: name })).toEqual([]);
  await expectNothingLeft(name);
});

it('the tutorial works as written, and prints what it shows', async () => {
  const name = ensembles.name();
  const service = `${name}-shop`;
  ensembles.defer(() => removeContainers(`${service}-`));
  const page = await readPage('docs/getting-started.md');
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
    step.command.startsWith('zkd containers rm') ? { ...step, before: readVolumes } : step,
  );
  const failures = await followSteps(observed, SETTINGS);
  const remaining = await docker('volume', 'ls', '--quiet');
  expect(mounted).toHaveLength(6);
  expect(mounted.filter((volume) => remaining.includes(volume))).toEqual([]);
  // This is the status while the leader is dead.
  expect(failures).toEqual([expect.stringMatching(/^zkd cluster status: exit 10\n/)]);
  await expectNothingLeft(name);
});
