// @module-tag linux
/** The files of a user work as zkd writes them: for the command of `cluster run`, Java clients, and a sidecar. */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ZK_CLI } from '../../support/clients/external-clients.js';
import { IMAGE, useEnsembles } from '../../support/scenario.js';
import { startZkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

it('the command of a secure run gets files with which Java connects to an address that has a name', async () => {
  const name = ensembles.name();
  const script = `echo "$ZKD_USER_FILES"
    docker run --rm --network host --user "$(id -u)" --add-host node7.example.test:127.0.0.7 \\
      --volume "$ZKD_USER_FILES:$ZKD_USER_FILES:ro" --entrypoint env ${IMAGE} ${ZK_CLI.join(' ')} \\
      -server "$ZKD_CONNECT" -client-configuration "$ZKD_USER_FILES/java.properties" whoami`;
  const settings = ['--secure', '--size', '1', '--heap', '64m', '--bind', '127.0.0.7', '--image', IMAGE];
  const { exitCode, stdout, stderr } = await startZkd(['cluster', 'run', name, ...settings, '--', 'sh', '-c', script]);
  expect([exitCode, stdout], stderr).toEqual([0, expect.stringContaining('x509: CN=zkd-run')]);
  const [folder = ''] = stdout.split('\n');
  expect([folder, existsSync(folder)]).toEqual([expect.stringContaining('zkd-run-'), false]);
});
