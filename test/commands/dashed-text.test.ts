/** A value that starts with a dash can follow `--` in the commands that take free text, and only there. */
import { beforeEach, describe, expect, it } from 'vitest';
import { FakeZooKeeper } from '../fakes/fake-session.js';
import { runCommand, type RunWorld } from '../support/run-command.js';
import { createWorld } from '../support/worlds/ensemble-world.js';

let world: RunWorld;
beforeEach(() => {
  const znodes = new FakeZooKeeper();
  znodes.put('/old');
  world = { ...createWorld(), znodes };
});

const run = (id: string, ...argv: string[]) => runCommand(id, argv, world, { env: { ZKD_CONNECT: 'zk:2181' } });

describe.each([
  ['config:set', 'shop/options', 'config:get', 'zkd config set KEY -- VALUE'],
  ['znode:set', '/old', 'znode:get', 'zkd znode set PATH -- DATA'],
  ['znode:create', '/new', 'znode:get', 'zkd znode create PATH -- DATA'],
])('%s', (id, name, reader, usage) => {
  it.each(['-Xmx1g -Xms1g', '--json', '--help', '--', '-q'])('stores %s after "--"', async (value) => {
    expect(await run(id, name, '--', value)).toMatchObject({ exitCode: 0 });
    expect((await run(reader, name)).stdout.trimEnd()).toBe(value);
  });

  it('takes both arguments after "--"', async () => {
    await run(id, '--', name, '-x');
    expect((await run(reader, name)).stdout.trimEnd()).toBe('-x');
  });

  it.each(['-Xhunter2 -Xms1g', '-xhunter', '--hunter2'])(
    'suggests "--" for %s, and does not repeat it',
    async (value) => {
      const { exitCode, stderr } = await run(id, name, value);
      expect(exitCode).toBe(2);
      expect(stderr).toContain(usage);
      expect(stderr).not.toContain('hunter');
    },
  );

  it('names an unknown flag beside a value', async () => {
    const { stderr } = await run(id, name, 'value', '--bogus');
    expect(stderr).toContain('Unknown flag: --bogus');
    expect(stderr).not.toContain(usage);
  });

  it('changes nothing if a flag follows the value', async () => {
    const result = await run(id, name, '--', '-x', '--dry-run');
    expect(result).toMatchObject({ exitCode: 2, sessions: [] });
    expect(result.stderr).toContain('Put flags before');
  });
});

it('cluster up still rejects "--", and creates no ensemble', async () => {
  expect(await run('cluster:up', '--', 'pytest')).toMatchObject({ exitCode: 2, openings: [] });
});
