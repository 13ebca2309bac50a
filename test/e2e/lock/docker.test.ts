/** The owner of a lock on a server that `--docker` selects, and whose zoo.cfg has no whitelist. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { docker, IMAGE, run, succeed, useEnsembles } from '../../support/scenario.js';
import { startZkd } from '../../support/zkd.js';

const PATH = '/lock';

const ensembles = useEnsembles();

describe("the connection of a lock's holder", () => {
  it.each([
    ['an AdminServer on another port', 'true', '-Dzookeeper.admin.serverPort=9090'],
    ['a whitelist that only the process shows', 'false', '-Dzookeeper.4lw.commands.whitelist=*'],
  ])('is found through %s', async (_, hasAdminServer, javaOption) => {
    const name = ensembles.name();
    const target = ['--docker', name];
    const flags = ['--name', name, '--env', 'ZK_SERVER_HEAP=64', '--env', `ZOO_ADMINSERVER_ENABLED=${hasAdminServer}`];
    const command = ['env', `JVMFLAGS=${javaOption}`, 'zkServer.sh', 'start-foreground'];
    ensembles.defer(() => docker('rm', '--force', '--volumes', name));
    await docker('run', '--detach', ...flags, IMAGE, ...command);
    await succeed(['cluster', 'wait', ...target]);
    const holder = startZkd(['lock', 'run', PATH, ...target, '--', 'sleep', '600']);
    onTestFinished(async () => {
      holder.kill();
      await holder;
    });
    await succeed(['znode', 'wait', PATH, '--children', '1', ...target]);
    const owner = { address: expect.stringMatching(/^127\.0\.0\.1:/) as string, member: 1 };
    expect(await run(['lock', 'inspect', PATH, ...target])).toMatchObject({
      stderr: '',
      document: { lock: { holders: [{ owner }] } },
    });
  });
});
