import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { server, useRunningBalancer, world } from '../../support/fixtures/running-balancer.js';

useRunningBalancer();

describe('lb ls', () => {
  it('shows service, address, mode, servers, state and registry', async () => {
    world.haproxy.down.add(await server('web-2'));
    const { stdout, exitCode } = await world.run('ls', []);
    const cells = stdout.split('\n').map((line) => line.trimEnd().split(/ {2,}/));
    expect([exitCode, cells]).toEqual([
      0,
      [
        ['NAME', 'SERVICE', 'PUBLISHED', 'MODE', 'SERVERS UP', 'STATE', 'REGISTRY', 'CONNS', 'NOTE'],
        ['zkd-lb-web', 'web', '127.0.0.1:8080', 'http', '1/2', 'running', 'zoo-1:2181,zoo-2:2182', '-'],
        [''],
      ],
    ]);
    expect((await world.run('ls', ['-o', 'name'])).stdout).toBe('zkd-lb-web\n');
    expect((await world.json('ls', [])).document).toMatchObject({
      balancers: [{ name: 'zkd-lb-web', up: 1, total: 2, problem: null }],
    });
  });

  it('omits a balancer that is removed while it is being read', async () => {
    const gone = new ZkdError('not-found', 'No such container', { details: { reason: 'no-such-container' } });
    world.engine.failNext('readFile', gone);
    expect((await world.json('ls', [])).document).toEqual({ balancers: [] });
  });

  it("reports why HAProxy's state is unknown", async () => {
    world.haproxy.unresponsive.add('zkd-lb-web');
    expect((await world.json('ls', [])).document).toMatchObject({
      balancers: [{ up: null, total: null, problem: 'HAProxy is not responding' }],
    });
    await world.engine.stopContainer('zkd-lb-web', { timeoutMs: 0 });
    const { stdout, exitCode } = await world.run('ls', []);
    expect([exitCode, stdout]).toEqual([0, expect.stringContaining('the container is not running (exited)') as string]);
  });

  it('omits balancers that it cannot read, and is empty if there are none', async () => {
    await world.engine.createContainer({
      name: 'later',
      image: 'web:1',
      labels: { 'zkd.role': 'balancer', 'zkd.schema': '3' },
    });
    await world.run('rm', ['web', '--force']);
    const { stderr } = await world.run('ls', []);
    expect(stderr).toContain('next: zkd lb up');
    expect((await world.json('ls', [])).document).toEqual({ balancers: [] });
  });
});
