/**
 * Real servers get a random past and an accident, and an operator follows zkd's advice. ZKD_SEED sets the first of the
 * twenty seeds. test-results/ gets the steps of each round, and the files and runbooks of a failed one.
 *
 * Without a loss, there must be no alarm. After a loss, zkd must report it if the files show it, and offer every state
 * that a snapshot and the logs of one server can replay. `-t 'round 7:'` selects one round. The seed fixes the events,
 * but not their timing.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, it } from 'vitest';
import { testEnsembleName } from '../support/ensembles.js';
import { useEnsembles } from '../support/scenario.js';
import { playRound } from '../support/scenarios/drill-rounds.js';
import { describePlan, planRound, Round } from '../support/scenarios/ledger/round.js';
import { removeServers } from '../support/scenarios/ledger/servers.js';

const SEED_COUNT = 20;
const ROUND_TIMEOUT_MS = 900_000;
const RESULTS = fileURLToPath(new URL('../../test-results/recovery-ledger', import.meta.url));

const ensembles = useEnsembles();
const seedSetting = process.env['ZKD_SEED'] ?? '1';
const firstSeed = seedSetting === 'random' ? Date.now() % 1e9 : Number(seedSetting);

describe('the advice of zkd keeps every acknowledged write that it can', async () => {
  for (let seed = firstSeed; seed < firstSeed + SEED_COUNT; seed += 1)
    it(`in round ${seed}: ${describePlan(await planRound(seed))}`, { timeout: ROUND_TIMEOUT_MS }, async (context) => {
      const name = testEnsembleName();
      const folder = join(RESULTS, `round-${seed}`);
      rmSync(folder, { recursive: true, force: true });
      mkdirSync(folder, { recursive: true });
      const round = new Round(name, folder);
      context.onTestFinished(async () => {
        await round.client.stop();
        writeFileSync(`${folder}.txt`, `${round.transcript.join('\n')}\n`);
        await removeServers(name, ensembles);
      });
      await playRound(round, seed);
      rmSync(folder, { recursive: true });
    });
});
