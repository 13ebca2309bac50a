/**
 * Every help example that inspects or uses an ensemble works as written. Those that create, change or remove one run on
 * a fake engine in test/commands/examples.test.ts, and on a real one in test/soak/examples.test.ts.
 */
import { beforeAll, expect, it } from 'vitest';
import { commandsWithExamples, examplesOf, useExampleRunner, withNames } from '../support/scenarios/help-examples.js';
import { useEnsembles } from '../support/scenario.js';

const ensembles = useEnsembles();
let name = '';
const typing = useExampleRunner(() => ({ ZKD_CLUSTER: name }));
beforeAll(async () => {
  ({ name } = (await ensembles.share(3)).cluster);
});

/** Other topics have files of their own. */
const ids = commandsWithExamples(/^(cluster|completion|help)\b/).filter(
  (id) => !/^cluster:(up|run|stop|start|wait|restart|rescue|restore|rm|down|fault|heal|drill|user:.*)$/.test(id),
);

it.each(ids)('the examples of %s work as written', async (id) => {
  // Each backup starts a server to check itself. The soak run has all of their examples.
  const examples = id === 'cluster:backup' ? examplesOf(id).slice(0, 1) : examplesOf(id);
  // test/e2e/kubernetes runs the commands with --kube on a real cluster.
  for (const example of examples.filter((line) => !line.includes('--kube'))) {
    const line = withNames(example, () => name);
    const { exitCode, output: outputs } = await typing.type(line);
    expect(exitCode, `${line}\n${outputs}`).toBe(0);
  }
});
