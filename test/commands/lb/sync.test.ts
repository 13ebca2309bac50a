import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { server, swapAddresses, useRunningBalancer, world } from '../../support/fixtures/running-balancer.js';
import { signalsFromNow } from '../../support/signals.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useRunningBalancer();

describe('a balancer', () => {
  it('does not send TCP connections to a UDP port of its service', async () => {
    await world.serve('web', 'web-3', { port: 5353, tags: ['udp'] });
    await world.run('sync', []);
    expect((await world.json('ls', [])).document).toMatchObject({ balancers: [{ total: 2 }] });
  });
});

describe('lb sync', () => {
  it('updates every balancer of the registry through its socket, and reports the changes', async () => {
    await world.run('up', ['web', '--name', 'second']);
    await world.serve('web', 'web-3');
    world.forget('web', 'web-1');
    const { stdout, exitCode } = await world.run('sync', []);
    const added = await server('web-3');
    const removed = await server('web-1');
    expect([exitCode, stdout]).toEqual([
      0,
      ['second', 'zkd-lb-web'].map((name) => `${name}: added ${added}; removed ${removed} (on ${CONNECT})\n`).join(''),
    ]);
    expect(new Set(world.haproxy.changes)).toEqual(new Set(['runtime']));
    expect((await world.json('sync', [])).document).toMatchObject({
      balancers: [{ changed: false }, { changed: false }],
    });
  });

  it('reloads if there are more servers than slots, and keeps the existing servers', async () => {
    await world.run('up', ['web', '--name', 'small', '--slots', '2']);
    const before = world.servers('small');
    await world.serve('web', 'web-3');
    const { stdout } = await world.run('sync', ['small']);
    expect(stdout).toBe(`small: added ${await server('web-3')} (by reloading) (on ${CONNECT})\n`);
    expect(world.servers('small').slice(0, 2)).toEqual(before);
    expect(world.haproxy.changes).toEqual(['reload', 'runtime']);
  });

  it('holds all servers across processes if all records disappear, and removes them after the hold time', async () => {
    await world.run('up', ['web', '--hold', '300ms']);
    world.forget('web');
    const held = await world.run('sync', []);
    expect(held.stdout).toMatch(/^zkd-lb-web: held /);
    expect(world.servers()).toHaveLength(2);
    await world.run('sync', []);
    expect(world.servers()).toHaveLength(2);
    await new Promise((resolve) => setTimeout(resolve, 320));
    expect((await world.run('sync', [])).stdout).toMatch(/^zkd-lb-web: removed /);
    expect(world.servers()).toEqual([]);
  });

  it('starts over after a concurrent change, and gives up if the changes do not stop', async () => {
    await world.serve('web', 'web-3');
    const before = world.container().files.get('/zkd/haproxy.cfg')?.content?.toString() ?? '';
    let times = 1;
    const meddle = (): void => {
      world.container().files.put({
        path: '/zkd/haproxy.cfg',
        content: `${before}# ${(times += 1)}\n`,
        mode: 0o600,
        uid: 99,
        gid: 99,
      });
    };
    world.haproxy.onMode = (_, mode) => {
      if (mode === 'runtime' && times < 3) meddle();
    };
    expect((await world.run('sync', [])).exitCode).toBe(0);
    expect(world.servers()).toHaveLength(3);
    world.forget('web', 'web-3');
    world.haproxy.onMode = (_, mode) => {
      if (mode === 'runtime') meddle();
    };
    const { exitCode, stderr } = await world.run('sync', []);
    expect([exitCode, stderr]).toEqual([9, expect.stringContaining('other processes keep changing it') as string]);
  });

  it('leaves a balancer unchanged if HAProxy rejects its configuration, updates the others, and exits with 9', async () => {
    await world.run('up', ['web', '--name', 'second', '--slots', '2']);
    await world.serve('web', 'web-3');
    const before = world.servers('second');
    world.haproxy.onReload = () => false;
    const { stdout, stderr, exitCode } = await world.run('sync', []);
    expect([exitCode, stdout]).toEqual([9, `zkd-lb-web: added ${await server('web-3')} (on ${CONNECT})\n`]);
    expect(stderr).toContain(
      'second: HAProxy of balancer "second" did not start with its new configuration, and is still running with the previous one',
    );
    expect(world.servers('second')).toEqual(before);
    world.haproxy.onCheck = () => '[ALERT] (1) : config : broken';
    expect((await world.run('sync', ['second'])).stderr).toContain(
      'rejected its new configuration, and continues with the current one: [ALERT]',
    );
  });

  it('leaves the servers unchanged if the registry is unavailable or may not be read', async () => {
    const before = world.servers();
    const acl = [{ scheme: 'digest', id: 'bob:x', permissions: ['read' as const] }];
    world.znodes.remove('/docker/web');
    world.znodes.put('/docker/web', { acl });
    const { stderr, exitCode } = await world.run('sync', []);
    expect([exitCode, stderr]).toEqual([
      9,
      expect.stringContaining('No permission to read the instances of service "web"') as string,
    ]);
    expect(world.servers()).toEqual(before);
  });

  it('does not touch balancers of another registry', async () => {
    world.znodes.put('/zkd/registry', { data: '00000000-0000-4000-8000-000000000000' });
    world.forget('web');
    const { stderr, exitCode } = await world.run('sync', ['--connect', 'other:2181']);
    expect([exitCode, stderr]).toEqual([0, 'No balancer on this engine follows this registry (on other:2181)\n']);
    expect(world.servers()).toHaveLength(2);
  });

  it('recognises the registry at other addresses by its id', async () => {
    expect((await world.run('sync', ['web', '--connect', 'alias:2181'])).exitCode).toBe(0);
  });

  it('recognises the registry by its addresses after a restore has removed its id', async () => {
    world.znodes.remove('/zkd/registry');
    expect((await world.run('sync', ['web'])).exitCode).toBe(0);
  });

  it('fails if a named balancer does not exist', async () => {
    expect((await world.run('sync', ['api'])).exitCode).toBe(3);
    expect((await world.run('sync', ['web'])).exitCode).toBe(0);
  });

  it('reports a balancer that is not running', async () => {
    await world.engine.stopContainer('zkd-lb-web', { timeoutMs: 0 });
    const { exitCode, document } = await world.json('sync', []);
    expect([exitCode, document]).toMatchObject([
      9,
      { balancers: [{ name: 'zkd-lb-web', servers: null, error: 'its container is not running (exited)' }] },
    ]);
  });

  it("looks up host names in HAProxy's container, and omits unknown hosts", async () => {
    world.haproxy.hosts.set('db.local', '10.9.9.9');
    await world.serve('web', 'named', { address: 'db.local' });
    await world.serve('web', 'lost', { address: 'nowhere.local' });
    const { stdout, stderr } = await world.run('sync', []);
    expect(stdout).toBe(`zkd-lb-web: added 10.9.9.9:80 (on ${CONNECT})\n`);
    expect(stderr).toContain('"nowhere.local:80" is registered, but the balancer cannot use this address');
  });

  it('keeps the server of a host name whose lookup times out, and adds the others', async () => {
    world.haproxy.hosts.set('db.local', '10.9.9.9');
    await world.serve('web', 'named', { address: 'db.local' });
    await world.run('sync', []);
    world.haproxy.hosts.set('db.local', null);
    world.haproxy.hosts.set('new.local', null);
    await world.serve('web', 'unknown', { address: 'new.local' });
    await world.serve('web', 'other', { address: '10.9.9.8' });
    expect((await world.run('sync', [])).stdout).toBe(`zkd-lb-web: added 10.9.9.8:80 (on ${CONNECT})\n`);
    // A replacement container starts with the last known address, too.
    await world.run('up', ['web', '--publish', '8081']);
    expect(world.servers().join()).toContain('10.9.9.9:80');
    world.haproxy.hosts.delete('db.local');
    expect((await world.run('sync', [])).stdout).toBe(`zkd-lb-web: removed 10.9.9.9:80 (on ${CONNECT})\n`);
  });

  it('keeps all servers, whatever text a record has as its address', async () => {
    world.haproxy.hosts.set('db.local', '10.9.9.9');
    await world.serve('web', 'named', { address: 'db.local' });
    await world.run('sync', []);
    const before = world.servers();
    for (const address of ['a\n== names 0\n', 'db.local\n== x', 'a\tb', '::ffff:127.0.0.1', '::1.2.3.4'])
      await world.serve('web', `a-${Buffer.from(address).toString('hex')}`, { address });
    expect(await world.run('sync', [])).toMatchObject({
      exitCode: 0,
      stdout: `zkd-lb-web: nothing to do (on ${CONNECT})\n`,
    });
    expect(world.servers()).toEqual(before);
  });
});

describe('lb sync --watch', () => {
  /** Runs `lb sync --watch`, and runs each step once the output matches its pattern. */
  async function watch(steps: readonly (readonly [RegExp, () => unknown])[], argv: readonly string[] = []) {
    const left = [...steps];
    return world.run('sync', ['--watch', ...argv], {
      onOutput: ({ stdout, stderr }) => {
        const [pattern, act] = left[0] ?? [];
        if (!pattern?.test(stdout + stderr)) return;
        left.shift();
        void act?.();
      },
    });
  }
  let send = signalsFromNow();
  beforeEach(() => {
    send = signalsFromNow();
  });
  const stop = (): void => void setTimeout(() => send('SIGINT'), 20);
  /**
   * Returns a step that acts when the watcher first queries HAProxy. Only then has it read the registry, which it does
   * after it has printed "Watching".
   */
  function atFirstPass(act: () => unknown): [RegExp, () => void] {
    const { engine } = world;
    const answer = engine.onExec;
    const waitForQuery = (): void => {
      engine.onExec = async (container, options) => {
        engine.onExec = answer;
        await act();
        return answer?.(container, options) ?? {};
      };
    };
    return [/Watching/, waitForQuery];
  }
  /** Blocks all commands in this container until the returned function is called. */
  function blockCommands(name: string): () => void {
    const { engine } = world;
    const answer = engine.onExec;
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => (release = resolve));
    engine.onExec = async (container, options) => {
      if (container.name === name) await released;
      return answer?.(container, options) ?? {};
    };
    return release;
  }

  it('does not warn if HAProxy fails to respond only once, as it does while it is removed', async () => {
    const failOnce = async (): Promise<void> => {
      world.engine.failNext('exec', new ZkdError('failure', 'killed', { details: { reason: 'no-answer' } }));
      await world.serve('web', 'web-3');
    };
    const { stderr } = await watch([
      [/Watching: 1 balancer/, failOnce],
      [/zkd-lb-web: added/, stop],
    ]);
    expect(stderr).not.toContain('Warning');
  });

  it('follows the registry until Ctrl-C, including for new balancers', async () => {
    const { stdout, exitCode } = await watch([
      [/Watching: 1 balancer/, () => world.serve('web', 'web-3')],
      [/zkd-lb-web: added/, () => world.run('up', ['web', '--name', 'second']).then(() => world.serve('web', 'web-4'))],
      [/(?=[^]*second: added)([^]*zkd-lb-web: added){2}/, stop],
    ]);
    expect(exitCode).toBe(130);
    expect(stdout).toContain(`zkd-lb-web: added ${await server('web-3')}\n`);
    expect(world.servers()).toHaveLength(4);
  });

  it('survives a broken balancer and an unavailable engine, and reports each once', async () => {
    const { stderr, stdout, exitCode } = await watch([
      [
        /Watching/,
        async () => {
          world.haproxy.unresponsive.add('zkd-lb-web');
          await world.serve('web', 'web-3');
        },
      ],
      [/is not responding/, () => world.haproxy.unresponsive.clear()],
      [
        /zkd-lb-web: recovered/,
        async () => {
          world.engine.failNext('listContainers', new ZkdError('engine-unavailable', 'No engine answers'));
          await world.serve('web', 'web-4');
        },
      ],
      [/the engine: recovered/, stop],
    ]);
    expect([exitCode, stdout.match(/added/g)?.length]).toEqual([130, 2]);
    expect(stderr.match(/is not responding/g)).toHaveLength(1);
    expect(stderr).toContain('the engine: No engine answers');
  });

  it('does not let an unresponsive balancer delay the others, and updates it when it responds', async () => {
    await world.run('up', ['web', '--name', 'second']);
    const release = blockCommands('second');
    const { stdout } = await watch([
      [/Watching/, () => world.serve('web', 'web-3')],
      [/zkd-lb-web: added/, () => world.serve('web', 'web-4')],
      [/zkd-lb-web: added.*\nzkd-lb-web: added/, release],
      // Both servers, together or one after the other.
      [/second: added[^]*:80[^]*:80/, stop],
    ]);
    expect(stdout).toContain(`zkd-lb-web: added ${await server('web-4')}\n`);
    expect(world.servers('second')).toHaveLength(4);
  });

  it('exits at Ctrl-C, even if a balancer does not respond', async () => {
    blockCommands('zkd-lb-web');
    expect((await watch([[/Watching/, stop]])).exitCode).toBe(130);
  });

  it('notices from an engine event that another container has the address of a server', async () => {
    await world.serve('other', 'other-1');
    const address = await server('web-1');
    const restart = (): void => {
      swapAddresses('web-1', 'other-1');
      world.engine.emitEvent('other-1', 'start');
    };
    const { stdout } = await watch([atFirstPass(restart), [/removed/, stop]]);
    expect(stdout).toBe(`zkd-lb-web: added ${await server('web-1')}; removed ${address}\n`);
  });

  it('does not hold servers whose containers were stopped, even if no others are left', async () => {
    const { stdout } = await watch([
      atFirstPass(async () => {
        for (const name of ['web-1', 'web-2']) await world.engine.stopContainer(name, { timeoutMs: 0 });
        world.forget('web');
      }),
      [/removed/, stop],
    ]);
    expect(stdout).not.toContain('held');
    expect(world.servers()).toEqual([]);
  });

  it('removes a held server as soon as its container gets its stop signal', async () => {
    const { stdout } = await watch([
      atFirstPass(() => world.forget('web')),
      [/held/, () => world.engine.emitEvent('web-1', 'kill', { signal: '15' })],
      [/removed/, stop],
    ]);
    expect(stdout).toContain(`zkd-lb-web: removed ${await server('web-1')}`);
    expect(world.servers()).toEqual([expect.stringContaining(await server('web-2')) as string]);
  });

  it('holds servers whose records disappear while their containers run, and reports that once', async () => {
    const { stdout } = await watch([atFirstPass(() => world.forget('web')), [/held/, () => setTimeout(stop, 100)]]);
    expect(stdout).toMatch(/^zkd-lb-web: held .*:80, .*:80\n$/);
    expect(world.servers()).toHaveLength(2);
  });

  it('follows only the named balancers', async () => {
    await world.run('up', ['web', '--name', 'second']);
    await watch(
      [
        [/Watching: 1 balancer/, () => world.serve('web', 'web-3')],
        [/second: added/, stop],
      ],
      ['second'],
    );
    expect([world.servers().length, world.servers('second').length]).toEqual([2, 3]);
  });
});
