/** Runs every example of the `containers` commands unchanged, on a registry that has the instances it names. */
import { expect, it } from 'vitest';
import { loadCommands } from '../../../support/commands.js';
import { stepByStep } from '../../../support/run-command.js';
import { signalsFromNow } from '../../../support/signals.js';
import { createRegistryWorld } from '../../../support/worlds/registry-world.js';

const examples = [...(await loadCommands())]
  .filter(([id]) => id.startsWith('containers:'))
  .flatMap(([id, { examples: list = [] }]) =>
    list.map((example) => [id.slice('containers:'.length), (example as { command: string }).command] as const),
  );

it.each(examples)('containers %s: %s', async (id, text) => {
  const world = await createRegistryWorld();
  if (id === 'run' || id === 'rollout' || id === 'rm') {
    world.engine.onPull = () => ({ exposes: [80] });
    world.engine.onStart = ({ name }) => world.register('web', name);
  } else {
    await world.serve('web', 'web-1', text.includes('ls --tag blue') ? { tags: ['blue'] } : {});
  }
  if (id !== 'rm' && /--min-instances|web-2/.test(text)) await world.serve('web', 'web-2');
  if (text.includes('--min-instances 3')) await world.serve('web', 'web-3');
  if (id === 'logs') world.engine.log('web-1', 'started');
  world.engine.onAttach =
    () =>
    async ({ write }) =>
      write(Buffer.from('output')).then(() => 0);
  if (id === 'rollout' || id === 'rm') {
    const replicas = id === 'rm' ? ['--replicas', '2'] : [];
    await world.run('run', ['--service', 'web', '--port', '80', '--network', 'app', ...replicas, 'web:1']);
    world.engine.onStart = ({ name }) => {
      world.engine.setHealth(name, 'healthy');
      return world.register('web', name);
    };
    if (text.endsWith('--undo')) await world.run('rollout', ['web', '--replicas', '2']);
  }
  const [typed = ''] = (text.split('<%= config.bin %> ')[1] ?? '').split(/ [|>] |\)/);
  const quiet = ['drain', 'exec', 'restart', 'rollout', 'rm', 'start', 'stop'].includes(id) ? ['--quiet'] : [];
  const argv = [...quiet, ...typed.split(' ').slice(2)];
  if (argv.includes('--rm')) {
    world.engine.onStart = ({ name }) => {
      world.engine.log(name, 'migrated');
      world.engine.exit(name, 0);
    };
    const ended = await world.run(id, argv, { env: { ZKD_CONTAINERS_NETWORK: 'app' } });
    expect([ended.exitCode, ended.stdout], ended.stderr).toEqual([0, 'migrated\n']);
    return;
  }
  // A `register` that holds its record exits with its container.
  const isHeld = id === 'register' && !argv.includes('--persistent');
  if (id === 'agent' && !argv.includes('--once') && !argv.includes('--detach')) {
    const signal = signalsFromNow();
    const ended = await world.run(
      id,
      argv,
      stepByStep(() => signal('SIGTERM')),
    );
    expect([ended.exitCode, ended.stderr]).toEqual([143, expect.stringContaining('Stopped') as string]);
    return;
  }
  if (argv.includes('--follow')) {
    const signal = signalsFromNow();
    const ended = await world.run(
      id,
      argv,
      stepByStep(() => signal('SIGINT')),
    );
    expect([ended.exitCode, ended.stdout]).toEqual([130, 'web-1 | started\n']);
    return;
  }
  if (id === 'watch') {
    const signal = signalsFromNow();
    const ended = await world.run(
      id,
      argv,
      stepByStep(
        () => world.znodes.remove('/docker/web/web-1'),
        () => signal('SIGINT'),
      ),
    );
    expect([ended.exitCode, ended.stdout]).toEqual([130, expect.stringContaining('down') as string]);
    return;
  }
  let isEnded = false;
  const onOutput = (): void => {
    if (!isHeld || isEnded) return;
    isEnded = true;
    setTimeout(() => void world.engine.stopContainer('web-1', { timeoutMs: 0 }), 20);
  };
  const { exitCode, stdout, stderr } = await world.run(id, argv, {
    onOutput,
    ...(id === 'run' && { env: { ZKD_CONTAINERS_NETWORK: 'app' } }),
  });
  const said =
    id === 'run'
      ? (expect.stringMatching(/^Pulling [^]*\nnext: zkd containers ls \w+ --connect \S+\n$/) as string)
      : '';
  const held = /^Without --persistent.*\nContainer "web-1" has exited, so its record is removed\n$/;
  expect([exitCode, stderr]).toEqual([0, isHeld ? expect.stringMatching(held) : said]);
  expect(stdout).not.toBe('');
});
