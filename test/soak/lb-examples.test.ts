/** Runs every example of the `lb` commands on a real ensemble, unchanged except for the ports. */
// @module-tag gcc
// @module-tag openssl
import { beforeAll, expect, it } from 'vitest';
import { useBalancedServices } from '../support/scenarios/balanced-services.js';
import { writeBalancerFiles } from '../support/balancer-files.js';
import { freePort } from '../support/free-port.js';
import { commandsWithExamples, examplesOf, useExampleRunner } from '../support/scenarios/help-examples.js';
import { docker } from '../support/scenario.js';

// The examples that remove balancers run last.
const ORDER = ['lb:up', 'lb:ls', 'lb:sync', 'lb:rm'];

const here = useBalancedServices();
const typing = useExampleRunner(() => ({ ZKD_CLUSTER: here.cluster.name }));
beforeAll(async () => {
  here.ensembles.defer(() => docker('rm', '--force', '--volumes', 'zkd-lb-web', 'zkd-lb-db'));
  await writeBalancerFiles(typing.folder);
  for (const service of ['web', 'db']) await here.serve(service, 1);
});

it('every example of the lb commands works', async () => {
  expect(commandsWithExamples(/^lb:/).sort()).toEqual(ORDER.toSorted());
  let isTaken = false;
  for (const id of ORDER) {
    for (const example of examplesOf(id)) {
      if (isTaken) await here.up('web', 'zkd-lb-web');
      isTaken = id === 'lb:rm';
      const line = example.replace(/8080|8443|5432/, String(await freePort()));
      const isEndless = line.includes('--watch');
      const { exitCode, output } = await (isEndless ? typing.interrupt(line, /Watching/) : typing.type(line));
      expect(exitCode, `${line}\n${output}`).toBe(isEndless ? 130 : 0);
    }
  }
});
