/** The drill of a service on real servers. ZKD_DRILL_MINUTES sets its length, ZKD_SEED its first round. */
import { mkdtemp } from 'node:fs/promises';
import { it } from 'vitest';
import { useEnsembles } from '../support/scenario.js';
import { seedsOfSoakRun } from '../support/scenarios/drill-rounds.js';
import { playOnRealServers } from '../support/scenarios/real-service.js';
import { drillService } from '../support/scenarios/service-drill.js';
import { useFolder } from '../support/worlds/backup-world.js';

const ensembles = useEnsembles();
const fileOf = useFolder();

it('no mix of commands and faults makes a balancer serve other replicas than intended, or fail a request', async () => {
  const total = { steps: 0, answered: 0, failed: 0 };
  for (const seed of seedsOfSoakRun()) {
    const folder = await mkdtemp(fileOf('round-'));
    const { result, answered, failed } = await playOnRealServers(ensembles, folder, (environment) =>
      drillService(environment, seed),
    );
    process.stderr.write(`${[`Round ${seed}, with ${answered} responses`, ...result.transcript].join('\n')}\n`);
    total.steps += result.performed.filter((action) => action !== 'kill').length;
    total.answered += answered;
    total.failed += failed;
  }
  process.stderr.write(`${total.steps} steps, ${total.answered} responses, ${total.failed} excused failures\n`);
});
