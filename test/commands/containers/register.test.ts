import { describe, expect, it } from 'vitest';
import { id, useUnregisteredContainer, WEB, world } from '../../support/fixtures/unregistered-container.js';
import type { RunOptions } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';

useUnregisteredContainer();

/** Returns options that call `act` once the command has printed the record's path. */
function onceShown(act: () => unknown): Pick<RunOptions, 'onOutput'> {
  let isDone = false;
  return {
    onOutput({ stdout }) {
      if (isDone || stdout === '') return;
      isDone = true;
      setTimeout(act, 20);
    },
  };
}

describe('containers register', () => {
  it('writes a record that other commands find, and keeps it with --persistent', async () => {
    const argv = [
      ...WEB,
      '--persistent',
      '--tag',
      'blue',
      '--tag',
      'fast',
      '--metadata',
      'zone=a=b',
      '--weight',
      '2.5',
    ];
    const { document, exitCode } = await world.json('register', argv);
    const path = `/docker/web/${id.slice(0, 12)}-80`;
    expect([exitCode, document]).toMatchObject([0, { service: 'web', path, container: 'app-1', port: 80 }]);
    expect((await world.json('ls', [])).document).toMatchObject({
      containers: [
        {
          path,
          name: 'app-1',
          session: null,
          tags: ['blue', 'fast'],
          metadata: { zone: 'a=b' },
          weight: 2.5,
          container: { id },
        },
      ],
    });
    // Repeating the command has the same result.
    expect((await world.json('register', argv)).exitCode).toBe(0);
    expect((await world.json('resolve', ['web'])).document).toMatchObject({ address: document['address'], port: 80 });
  });

  it('holds the record until Ctrl-C', async () => {
    const send = signalsFromNow();
    let during: unknown;
    const pressCtrlC = () => {
      during = world.znodes.tree.stat('/docker/web/one')?.ephemeralOwner;
      send('SIGINT');
    };
    const { exitCode, stdout, stderr } = await world.run('register', [...WEB, '--id', 'one'], onceShown(pressCtrlC));
    expect([exitCode, stdout]).toEqual([
      130,
      expect.stringMatching(/^\/docker\/web\/one: [\d.]+:80 \(on .*\)\n$/) as string,
    ]);
    expect(during).toMatch(/^0x/);
    expect(stderr).not.toMatch(/has exited|Error/);
    expect(world.znodes.tree.stat('/docker/web/one')).toBeNull();
  });

  it('exits if another client recreates its record, and leaves the new record alone', async () => {
    let recreation: Promise<unknown> | undefined;
    const { exitCode, stderr } = await world.run(
      'register',
      [...WEB, '--id', 'one'],
      onceShown(async () => {
        recreation = world.run('register', [...WEB, '--id', 'one', '--persistent']);
      }),
    );
    await recreation;
    // The command may read the record between its removal and its creation.
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining('removed "/docker/web/one"') as string]);
    expect(world.znodes.tree.stat('/docker/web/one')?.ephemeralOwner).toBeNull();
  });

  it('says that its record was created again if it finds the new one', async () => {
    const recreate = async (): Promise<void> => {
      world.znodes.remove('/docker/web/one');
      world.znodes.put('/docker/web/one');
    };
    const { stderr } = await world.run('register', [...WEB, '--id', 'one'], onceShown(recreate));
    expect(stderr).toContain('removed "/docker/web/one" and created it again');
  });

  it('exits and removes the record when the container exits', async () => {
    const { exitCode, stderr } = await world.run(
      'register',
      [...WEB, '--id', 'one'],
      onceShown(() => world.engine.stopContainer(id, { timeoutMs: 0 })),
    );
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('Container "app-1" has exited') as string]);
    expect(world.znodes.tree.stat('/docker/web/one')).toBeNull();
  });

  it('replaces a record of the same container, but not one of another container', async () => {
    await world.run('register', [...WEB, '--id', 'one', '--persistent']);
    const other = await world.engine.createContainer({ name: 'app-2', image: 'web:1', network: 'app' });
    await world.engine.startContainer(other);
    const argv = ['app-2', '--service', 'web', '--port', '80', '--id', 'one', '--persistent'];
    expect((await world.json('register', argv)).document).toMatchObject({
      error: { code: 'conflict', details: { path: '/docker/web/one' } },
    });
    const again = await world.run('register', [...WEB, '--id', 'one', '--persistent', '--tag', 'new']);
    expect(again.exitCode).toBe(0);
    expect((await world.json('ls', [])).document).toMatchObject({ containers: [{ name: 'app-1', tags: ['new'] }] });
  });

  it('requires an existing, running container', async () => {
    expect((await world.run('register', ['none', '--service', 'web', '--port', '80'])).exitCode).toBe(3);
    await world.engine.stopContainer(id, { timeoutMs: 0 });
    expect(await world.run('register', WEB)).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('it is not running (exited)') as string,
    });
  });

  it.each([
    [['--port', '0'], 'Port "0" is not valid'],
    [['--port', '80', '--weight', '-1'], 'Weight'],
    [['--port', '80', '--metadata', 'zone'], 'Metadata "zone" is not valid'],
    [[], 'port'],
  ])('rejects %j', async (argv, message) => {
    const { exitCode, stderr } = await world.run('register', ['app-1', '--service', 'web', ...argv]);
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining(message) as string]);
  });

  it('warns that some clients cannot read the Spring payload', async () => {
    const { stderr } = await world.run('register', [...WEB, '--payload', 'spring', '--persistent']);
    expect(stderr).toContain('Curator clients without Spring Cloud cannot read the records of "web"');
    expect((await world.json('ls', [])).document).toMatchObject({ containers: [{ format: 'spring' }] });
  });
});
