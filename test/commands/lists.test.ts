/** The flags that all lists share. */
import { describe, expect, it } from 'vitest';
import { printsRows } from '../../src/cli/output/template/commands.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { flagsOf, loadCommands } from '../support/commands.js';
import { createChangeWorld } from '../support/worlds/change-world.js';

useFakeHostPorts();

it('every list with --output has --no-headers, on which -q depends', async () => {
  for (const [id, command] of await loadCommands()) {
    const flags = Object.keys(flagsOf(command));
    const isList = printsRows({ name: id.replaceAll(':', ' '), flags }) && flags.includes('output');
    expect(flags.includes('no-headers'), id).toBe(isList);
  }
});

describe.each([
  ['cluster:ls', '', 'zk\n'],
  ['cluster:ps', '', 'zkd-zk-1\nzkd-zk-2\nzkd-zk-3\n'],
  ['config:ls', '', 'shop/url\n'],
  ['leader:ls', '/leaders', '/leaders/cron\n'],
  ['lock:ls', '/locks', '/locks/job\n'],
  ['znode:du', '/app', '/app/config\n/app\n'],
  ['znode:ls', '/app --long', 'config\n'],
])('%s %s', (id, line, names) => {
  it('prints only names for -q', async () => {
    const { run } = await createChangeWorld();
    const expected = { exitCode: 0, stdout: names, stderr: '' };
    expect(await run(id, `${line} -q`)).toMatchObject(expected);
    expect(await run(id, `${line} -q --quiet`)).toMatchObject(expected);
  });

  it('prints only the rows for --no-headers', async () => {
    const { run } = await createChangeWorld();
    const firstCells = async (flags: string): Promise<string[]> => {
      const { stdout } = await run(id, `${line} ${flags}`);
      return stdout.split('\n').map((row) => row.split(' ', 1).join());
    };
    expect(await firstCells('--no-headers')).toEqual((await firstCells('')).slice(1));
  });
});

it('the other ways to be quiet keep the format', async () => {
  const { run } = await createChangeWorld();
  for (const flags of ['--json', '--output table', '-o yaml', '--format json', '--format {{.DataLength}}']) {
    const { stdout } = await run('config:ls', flags);
    expect(await run('config:ls', `-q ${flags}`), flags).toMatchObject({ exitCode: 0, stdout });
  }
  const { stdout } = await run('config:ls', '');
  expect(await run('config:ls', '--quiet')).toMatchObject({ stdout });
  expect(await run('config:ls', '', { env: { ZKD_QUIET: '1' } })).toMatchObject({ stdout });
});

it('the -q of the shell does not change its lists', async () => {
  const { run } = await createChangeWorld();
  expect((await run('znode:shell', '-q', { input: 'du /app\n' })).stdout).toMatch(/^BYTES/);
});

it('--no-headers also applies to the table of a template, and to a narrow terminal', async () => {
  const { run } = await createChangeWorld();
  expect((await run('cluster:ls', '--no-headers --format table{{.Name}}')).stdout).toBe('zk\n');
  expect((await run('cluster:ps', '--no-headers', { tty: true, columns: 10 })).stdout).not.toContain('CONTAINER');
});

it.each<Record<string, string>>([{ ZKD_OUTPUT: 'yaml' }, { ZKD_OUTPUT: 'wide' }, { ZKD_LONG: '1' }])(
  '-q keeps the format of %j',
  async (env) => {
    const { run } = await createChangeWorld();
    const { stdout } = await run('znode:ls', '/app', { env });
    expect(await run('znode:ls', '/app -q', { env })).toMatchObject({ exitCode: 0, stdout });
  },
);
