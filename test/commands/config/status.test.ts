import { describe, expect, it } from 'vitest';
import {
  env,
  PATH,
  sync,
  targetsNow,
  useConfigDelivery,
  world,
  worldOf,
} from '../../support/fixtures/config-delivery.js';
import { runCommand } from '../../support/run-command.js';

useConfigDelivery();

describe('config status', () => {
  it('reports containers and files that were changed outside zkd, and prunes removed containers', async () => {
    await sync(['app', ...[1, 2, 3].flatMap((number) => ['--target', `web-${number}:${PATH}`])]);
    await world.engine.writeFiles('web-1', [{ path: PATH, content: 'x', mode: 0o644, uid: 0, gid: 0 }]);
    await world.engine.removeContainer('web-2', { force: true });
    await world.engine.startContainer(await world.engine.createContainer({ name: 'web-2', image: 'web:1' }));
    await world.engine.removeContainer('web-3', { force: true });
    const { exitCode, targets } = await targetsNow();
    expect(exitCode).toBe(10);
    expect(targets.map(({ problem }) => problem)).toEqual([
      'the file was modified outside zkd',
      'the container was replaced after the delivery',
      'the container no longer exists',
    ]);
    const { stdout, stderr } = await runCommand('config:status', ['--prune', '-o', 'name'], worldOf(), env());
    expect(stderr).toContain(`Forgot: web-3:${PATH}`);
    expect(stdout).toBe(`web-1:${PATH}\nweb-2:${PATH}\n`);
  });

  it('distinguishes a killed delivery from a manual edit', async () => {
    const argv = ['app', '--target', `web-1:${PATH}`, '--exec', 'reload'];
    await sync(argv);
    world.znodes.put('/config/app/color', { data: 'red' });
    const { ZkdError } = await import('../../../src/errors.js');
    world.engine.failNext(
      'attachExec',
      new ZkdError('engine-unavailable', 'Killed', { details: { reason: 'unreachable' } }),
    );
    expect((await sync(argv)).exitCode).toBe(9);
    const problem = 'the container has the new file, but is not yet confirmed to be healthy';
    expect((await targetsNow()).targets).toMatchObject([{ inStep: false, problem }]);
    world.znodes.put('/config/app/color', { data: 'green' });
    expect((await targetsNow()).targets).toMatchObject([{ inStep: false, problem }]);
    expect((await sync(argv)).exitCode).toBe(0);
    expect((await targetsNow()).exitCode).toBe(0);
  });

  it('forgets a mistaken target of a running container', async () => {
    const typo = `web-1:/dev${PATH}`;
    expect((await sync(['app', '--target', `web-1:${PATH}`])).exitCode).toBe(0);
    expect((await sync(['app', '--target', typo])).exitCode).toBe(9);
    expect((await targetsNow()).exitCode).toBe(10);
    const forget = (...targets: string[]) =>
      runCommand(
        'config:status',
        [...targets.flatMap((target) => ['--forget', target]), '-o', 'name'],
        worldOf(),
        env(),
      );
    expect(await forget(typo, 'web-1:/other')).toMatchObject({ exitCode: 3, stdout: '' });
    const { exitCode, stderr, stdout } = await forget(typo);
    expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: `web-1:${PATH}\n` });
    expect(stderr).toContain(`Forgot: ${typo}`);
  });

  it('works if the engine is unavailable', async () => {
    await sync(['app', '--target', `web-1:${PATH}`]);
    const { ZkdError } = await import('../../../src/errors.js');
    world.engine.failNext('identify', new ZkdError('engine-unavailable', 'No engine'));
    const { exitCode, stdout, stderr } = await runCommand('config:status', [], worldOf(), env());
    expect(exitCode).toBe(0);
    expect(stderr).toContain('state of the containers is unknown');
    expect(stdout).toMatch(/^CONTAINER +PATH +IN SYNC .*\nweb-1 +\/app.env +yes /);
  });
});
