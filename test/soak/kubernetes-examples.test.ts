/** The examples that the help derives for `--kube` reach a real Kubernetes. test/commands/help/ lists them. */
// @module-tag kubernetes
import { writeFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { createCatalogue } from '../../src/cli/help/catalogue.js';
import { deployZooKeeper, startKubernetes } from '../support/machines/kubernetes/index.js';
import { loadConfig } from '../support/run-command.js';
import { useEnsembles } from '../support/scenario.js';
import { useExampleRunner } from '../support/scenarios/help-examples.js';

const ensembles = useEnsembles();
const config = await loadConfig();
const examples = createCatalogue({ commands: config.commands, topics: config.topics })
  .commands.flatMap((command) => command.examples)
  .filter(({ description }) => description.startsWith('Do the same'))
  .map(({ command }) => command);

let env: Readonly<Record<string, string>> = {};
const PROGRAMS = { 'migrate.sh': 'true', scheduler: 'sleep 600', nano: 'true', 'xdg-open': 'true' };
const typing = useExampleRunner(() => env, PROGRAMS);
const KEEPS_RUNNING = /^zkd (ui|\w+ watch|containers agent|leader run|lock hold|znode wait) /;
/** The exit codes for success, a missing or existing object, a negative answer and an interruption. */
const ACCEPTED_CODES = [0, 3, 4, 10, 130];

it('each example is accepted, and reaches the ZooKeeper', { timeout: 1_200_000 }, async () => {
  const node = await startKubernetes(ensembles);
  await deployZooKeeper(node, { namespace: 'prod', size: 1, config: ['4lw.commands.whitelist=*'] });
  env = node.env;
  await writeFile('config.yaml', 'shop:\n  pool.size: 5\n');
  await writeFile('shop.hbs', 'pool={{get "shop/pool.size"}}\n');
  await writeFile('server.js', '');
  const onChart = (line: string): string => line.replace('prod/zk', 'prod/zk-zookeeper');
  const preparation = [
    'config apply config.yaml --yes',
    'znode create /app/config --parents',
    'znode export /app app.jsonl',
  ];
  for (const line of preparation) {
    const { exitCode, output } = await typing.type(onChart(`zkd ${line} --kube prod/zk`));
    expect(exitCode, output).toBe(0);
  }

  const failures = [];
  for (const example of examples) {
    const limit = KEEPS_RUNNING.test(example) ? 'timeout --preserve-status --signal INT 8 ' : '';
    const { exitCode = 1, output } = await typing.type(limit + onChart(example));
    if (!ACCEPTED_CODES.includes(exitCode)) failures.push(`${example}: exit ${exitCode}\n${output}`);
  }
  expect(examples.length).toBeGreaterThan(60);
  expect(failures).toEqual([]);
});
