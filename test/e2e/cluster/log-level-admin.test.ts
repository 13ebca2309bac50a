/** `--log-level` and `--admin-port` on real servers. */
import { expect, it } from 'vitest';
import { freePort } from '../../support/free-port.js';
import { listeningPorts } from '../../support/listening-ports.js';
import { IMAGE, SMALL_LOGS, docker, up, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const SINGLE = ['--size', '1', '--image', IMAGE, '--client-port', 'auto', ...SMALL_LOGS];

it('--log-level warn hides routine lines but not warnings and elections, and debug adds lines', async () => {
  const name = ensembles.name();
  await up(name, ...SINGLE, '--growable', '--log-level', 'WARN');
  const quiet = await docker('logs', `zkd-${name}-1`);
  expect(quiet).not.toMatch(/Processing \w+ command|Committing global session|Server environment:java/);
  expect(quiet).toContain(' - WARN ');
  expect((await zkd(['cluster', 'trace', name])).stdout).toContain('serves as leader');

  await up(name, '--log-level', 'debug', '--yes');
  expect(await docker('logs', `zkd-${name}-1`)).toContain(' - DEBUG ');
});

it('--admin-port publishes an AdminServer that denies snapshot and restore, and none turns it off', async () => {
  const name = ensembles.name();
  const { cluster } = await up(name, ...SINGLE, '--admin-port', String(await freePort()));
  const url = cluster.members[0]?.adminUrl;
  expect(await (await fetch(`${url}/monitor`)).json()).toMatchObject({ server_state: 'standalone' });
  // The root is open, so any login would be allowed to use these commands.
  const headers = { Authorization: 'digest any:one' };
  expect((await fetch(`${url}/snapshot`, { headers })).status).toBe(503);
  expect((await fetch(`${url}/restore`, { headers, method: 'POST', body: 'data' })).status).toBe(503);

  await up(name, '--admin-port', 'none', '--yes');
  expect(await listeningPorts(`zkd-${name}-1`)).toEqual([Number(cluster.connect.split(':')[1])]);
});
