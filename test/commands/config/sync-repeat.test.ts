/** What `config sync` takes from earlier deliveries: everything with only --service, and otherwise the format. */
import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { recordPath } from '../../../src/services/configuration/delivery/delivery-records.js';
import {
  env,
  fileOf,
  sync,
  template,
  useConfigDelivery,
  world,
  worldOf,
} from '../../support/fixtures/config-delivery.js';
import { runCommand } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime({ maxJumpMs: 100 });
useConfigDelivery();

const NAMES = ['web-1', 'web-2', 'web-3'];
const STORE = '/.zkd-deliveries';
const jsonOf = (color: string): string => `{\n  "color": "${color}"\n}\n`;
const setColor = (color: string): void => world.znodes.put('/config/app/color', { data: color });
const countCalls = (method: string): number => world.engine.calls.filter((call) => call.method === method).length;

async function succeed(line: string, variables: Record<string, string> = {}): Promise<void> {
  const { exitCode, stderr } = await sync(line.split(' '), { env: variables });
  expect(exitCode, stderr).toBe(0);
}

/** Expects a usage error that leaves the file as it is, and returns its text. */
async function refuse(line: string, path: string): Promise<string> {
  const before = fileOf('web-1', path);
  setColor('red');
  const { exitCode, stderr } = await sync(line.split(' '));
  expect([exitCode, fileOf('web-1', path)]).toEqual([2, before]);
  return stderr;
}

/** Leaves only what 0.11.0 has stored. */
function removeStore(): void {
  for (const name of NAMES) world.engine.container(name).files.delete(STORE);
  downgradeRecords();
}

/** Removes the field that 0.11.0 does not write. */
function downgradeRecords(): void {
  const { identity: engine } = world.engine;
  const files = NAMES.flatMap((container) => ['/a.conf', '/a.json'].map((path) => ({ engine, container, path })));
  for (const path of files.map(recordPath)) {
    const text = world.znodes.text(path);
    if (text === undefined) continue;
    const record = JSON.parse(text) as { applied: object };
    world.znodes.put(path, { data: JSON.stringify({ ...record, applied: { ...record.applied, format: undefined } }) });
  }
}

describe('a delivery without --format', () => {
  it.each([
    ['/a.json', jsonOf('blue')],
    ['/a.yaml', 'color: blue\n'],
    ['/a.yml', 'color: blue\n'],
    ['/a.properties', 'color=blue\n'],
    ['/a.conf', 'COLOR=blue\n'],
  ])('first takes the format from the name %s', async (path, content) => {
    await succeed(`app --service web --path ${path}`);
    expect(fileOf('web-3', path)).toBe(content);
  });

  it('gives each target its own format', async () => {
    await succeed('app --target web-1:/a.json --target web-2:/a.env');
    expect([fileOf('web-1', '/a.json'), fileOf('web-2', '/a.env')]).toEqual([jsonOf('blue'), 'COLOR=blue\n']);
  });

  it.each(['--service web --path /a.json', '--target web-1:/a.json'])(
    'to %s keeps the format of a delivery by 0.11.0',
    async (target) => {
      await succeed(`app ${target} --format dotenv`);
      removeStore();
      setColor('red');
      await succeed(`app ${target}`);
      expect(fileOf('web-1', '/a.json')).toBe('COLOR=red\n');
    },
  );

  it.each([
    ['--target web-1:/a.conf', () => undefined],
    ['--target web-1:/a.conf', removeStore],
    ['--service web --path /a.conf', removeStore],
  ])('to %s does not inherit a format that was rolled back (%#)', async (target, prepare) => {
    await succeed(`app ${target} --format json`);
    prepare();
    world.engine.onExec = (_, { command }) => ({ exitCode: command[0] === 'rm' ? 0 : 1 });
    for (const format of ['yaml', 'properties'])
      expect((await sync(`app ${target} --format ${format} --exec reload`.split(' '))).exitCode).toBe(9);
    await succeed(`app ${target}`);
    expect(fileOf('web-1', '/a.conf')).toBe(jsonOf('blue'));
  });

  it('inherits a format that has left the file unchanged', async () => {
    world.znodes.put('/config/upper/A', { data: 'b' });
    for (const format of ['dotenv', 'properties']) await succeed(`upper --target web-1:/a.conf --format ${format}`);
    await succeed('app --target web-1:/a.conf');
    expect(fileOf('web-1', '/a.conf')).toBe('color=blue\n');
  });

  it('waits with --watch for an engine that is unavailable at the start', async () => {
    const failure = new ZkdError('engine-unavailable', 'No socket', { details: { reason: 'unreachable' } });
    world.engine.failNext('listContainers', failure);
    const { stderr } = await sync(['app', '--target', 'web-1:/a.json', '--watch'], { readerLeavesAfter: 0 });
    expect([stderr, fileOf('web-1', '/a.json')]).toEqual([expect.stringContaining('No socket'), jsonOf('blue')]);
  });

  it('inherits the format, but not the restart', async () => {
    await succeed('app --service web --path /a.conf --format json --restart');
    setColor('red');
    await succeed('app --service web --path /a.conf');
    expect([fileOf('web-1', '/a.conf'), countCalls('restartContainer')]).toEqual([jsonOf('red'), 3]);
  });
});

describe('config sync with only --service', () => {
  beforeEach(() => succeed('app --service web --path /a.conf --format json --mode 0640 --owner 7:8 --restart'));

  it('repeats each delivery with its settings, whatever variables say', async () => {
    await succeed(`--template ${template} --service web --path /b.conf`);
    world.engine.container('web-2').files.delete('/a.conf');
    setColor('red');
    await succeed('--service web', { ZKD_CONFIG_FORMAT: 'yaml', ZKD_CONFIG_MODE: '0666', ZKD_CONFIG_ROOT: '/other' });
    expect(world.engine.container('web-2').files.get('/a.conf')).toMatchObject({ mode: 0o640, uid: 7, gid: 8 });
    expect([fileOf('web-2', '/a.conf'), countCalls('restartContainer')]).toEqual([jsonOf('red'), 6]);
    expect(fileOf('web-2', '/b.conf')).toMatch(/^color red/);
    expect(await refuse('--service web --signal HUP', '/a.conf')).toContain('--path /b.conf');
  });

  it('follows all files with --watch', async () => {
    await succeed('app --service web --path /b.env');
    setColor('red');
    const send = signalsFromNow();
    const running = sync(['--service', 'web', '--watch']);
    await expect
      .poll(() => NAMES.map((name) => `${fileOf(name, '/a.conf')}${fileOf(name, '/b.env')}`), { timeout: 20_000 })
      .toEqual(NAMES.map(() => `${jsonOf('red')}COLOR=red\n`));
    send('SIGINT');
    expect((await running).exitCode).toBe(130);
  });

  it('trusts neither a record in ZooKeeper nor a file that a container has changed', async () => {
    world.znodes.put('/config/other/token', { data: 'secret' });
    for (const container of NAMES) {
      const path = recordPath({ engine: world.engine.identity, container, path: '/a.conf' });
      const record = JSON.parse(world.znodes.text(path) ?? '') as object;
      const source = { kind: 'keys', prefix: 'other', format: 'dotenv' };
      world.znodes.put(path, { data: JSON.stringify({ ...record, source }) });
    }
    setColor('green');
    await succeed('--service web');
    expect(fileOf('web-1', '/a.conf')).toBe(jsonOf('green'));
    const content = JSON.stringify({ ...(JSON.parse(fileOf('web-1', STORE) ?? '') as object), data: 'W10=' });
    for (const name of NAMES)
      await world.engine.writeFiles(name, [{ path: STORE, content, mode: 0o400, uid: 0, gid: 0 }]);
    await refuse('--service web', '/a.conf');
  });

  it('names the flags for a delivery with --exec, whose command it has not stored', async () => {
    await succeed('app --service web --path /b.env --exec reload');
    expect(await refuse('--service web', '/a.conf')).toContain('--service web --path /b.env --exec COMMAND');
    await succeed('--service web --path /b.env --exec reload');
    expect(fileOf('web-1', '/b.env')).toBe('COLOR=red\n');
  });

  it('names the flags for a delivery by 0.11.0', async () => {
    removeStore();
    expect(await refuse('--service web', '/a.conf')).toContain(
      'zkd config sync app --format json --service web --path /a.conf',
    );
  });

  it('names the flags if 0.11.0 has since delivered another source', async () => {
    const stored = NAMES.map((name) => ({ name, content: fileOf(name, STORE) ?? '' }));
    world.znodes.put('/config/other/size', { data: '1' });
    await succeed('other --service web --path /a.conf');
    downgradeRecords();
    for (const { name, content } of stored)
      await world.engine.writeFiles(name, [{ path: STORE, content, mode: 0o400, uid: 0, gid: 0 }]);
    expect(await refuse('--service web', '/a.conf')).toContain('zkd config sync other --format json');
    await succeed('app --service web --path /a.conf');
    await succeed('--service web');
  });

  it('does not repeat a delivery that has failed, or that was forgotten', async () => {
    world.engine.onExec = ({ name }, { command }) => ({ exitCode: name === 'web-2' && command[0] !== 'rm' ? 1 : 0 });
    expect((await sync('app --service web --path /a.conf --format yaml --exec reload'.split(' '))).exitCode).toBe(9);
    await succeed('--service web');
    expect(fileOf('web-1', '/a.conf')).toBe(jsonOf('blue'));
    for (const name of NAMES) await runCommand('config:status', ['--forget', `${name}:/a.conf`], worldOf(), env());
    expect(await refuse('--service web', '/a.conf')).toContain('no delivery to repeat');
  });
});
