/** Kills each command that updates replicas while one of two is out of service, and runs each command afterwards. */
import { expect, it } from 'vitest';
import { useEnsembles } from '../support/scenario.js';
import { deployForKills, UPDATES } from '../support/scenarios/killed-updates.js';
import { playOnRealServers } from '../support/scenarios/real-service.js';
import { useFolder } from '../support/worlds/backup-world.js';

const ensembles = useEnsembles();
const fileOf = useFolder();

/** The changes on the engine up to the stop of the first old container, or up to the first restart. */
const KILL_AFTER = { rollout: 3, restart: 1, sync: 2 };

it.each(UPDATES)('no request fails if any of the three commands follows a killed %s', async (killed) => {
  const { answered } = await playOnRealServers(ensembles, fileOf(''), async (environment) => {
    const play = await deployForKills(environment);
    for (const next of UPDATES) expect(await play(killed, KILL_AFTER[killed], next)).toBe(true);
  });
  process.stderr.write(`${answered} requests were answered\n`);
});
