/** `--format` takes docker's templates. test/unit/cli/template.test.ts covers the syntax and the values. */
import { readFile } from 'node:fs/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { takesTemplate } from '../../src/cli/output/template/commands.js';
import { ZkdError } from '../../src/errors.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { flagsOf, loadCommands } from '../support/commands.js';
import { runCommand, type RunOptions, type RunResult } from '../support/run-command.js';
import { createChangeWorld, type ChangeWorld } from '../support/worlds/change-world.js';

useFakeHostPorts();

const commands = Array.from(await loadCommands(), ([id, command]) => ({
  id,
  name: id.replaceAll(':', ' '),
  flags: Object.keys(flagsOf(command)),
  changes: (command as { readonly changes?: unknown }).changes,
}));

const NO_ENGINE = new ZkdError('engine-unavailable', 'No engine');
const REJECTED = { exitCode: 2, stdout: '', openings: [], sessions: [] };

const runOffline = (id: string, line: string, options?: RunOptions): Promise<RunResult> =>
  runCommand(id, line.split(' ').filter(Boolean), NO_ENGINE, options);

describe('a template', () => {
  let world: ChangeWorld;
  beforeEach(async () => {
    world = await createChangeWorld();
    world.znodes.put('/docker/web/a', { data: '{"host":"10.0.0.1","port":80}' });
    world.znodes.put('/docker/web/b', { data: '{"host":"10.0.0.2","port":81}' });
  });

  it.each([
    ['containers:ls', '--format {{.Address}}:{{.Port}}', '10.0.0.1:80\n10.0.0.2:81\n'],
    ['containers:ls', 'web --format={{.ID}}', 'a\nb\n'],
    ['containers:ls', 'nothing --format {{.ID}}', ''],
    ['containers:resolve', 'web --all --format {{.Port}}', '80\n81\n'],
    ['containers:resolve', 'web --format {{.Service}}', 'web\n'],
    ['cluster:ls', '--format {{.Name}}', 'zk\n'],
    ['cluster:ps', '--format {{.Container}}', 'zkd-zk-1\nzkd-zk-2\nzkd-zk-3\n'],
    ['config:ls', '--format {{.Key}}={{.DataLength}}', 'shop/url=3\n'],
    ['lock:ls', '/locks --format {{.Path}}', '/locks/job\n'],
    ['znode:du', '/app --format {{.Path}}:{{.Nodes}}', '/app/config:1\n/app:2\n'],
    ['znode:ls', '/app --format {{.Name}}', 'config\n'],
    ['znode:ls', '/app --format {{.Name}}:{{.Stat.DataLength}}', 'config:4\n'],
    ['znode:ls', '/app --format {{.Data}}', 'blue\n'],
    ['znode:ls', '/config -R --format {{.Name}}', 'shop\nshop/url\n'],
  ])('of %s %s prints one line for each row', async (id, line, stdout) => {
    expect(await world.run(id, line)).toMatchObject({ exitCode: 0, stdout });
  });

  it.each([
    ['cluster:status', '--format {{.Healthy}}', 'true\n'],
    ['cluster:inspect', '-f {{.Settings.Size}}', '3\n'],
    ['cluster:inspect', '-f {{.Connect}}', '127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183\n'],
    ['cluster:env', '--format {{.zkd_cluster}}', 'zk\n'],
    ['config:get', 'shop/url --format {{.Value}}', 'old\n'],
    ['leader:inspect', '/leaders/cron --format {{.Election.Path}}', '/leaders/cron\n'],
    ['lock:inspect', '/locks/job --format {{.Lock.Held}}', 'true\n'],
    ['znode:get', '/app/config --format {{.Data}}', 'blue\n'],
    ['znode:stat', '/app/config --format {{.Stat.DataLength}}', '4\n'],
  ])('of %s %s prints the document once', async (id, line, stdout) => {
    expect(await world.run(id, line)).toMatchObject({ exitCode: 0, stdout });
  });

  it.each([
    ['cluster:env', ''],
    ['cluster:inspect', ''],
    ['config:export', ''],
    ['containers:diff', ''],
    ['containers:inspect', 'web/a'],
    ['lock:graph', ''],
    ['znode:acl:get', '/app'],
    ['znode:diff', '/app /config'],
    ['znode:tree', '/app'],
  ])('of %s sees the document and has the exit code of --json', async (id, line) => {
    const json = await world.run(id, `${line} --json`);
    const { stdout, exitCode } = await world.run(id, `${line} --format {{json\t.}}`);
    expect(JSON.parse(stdout)).toEqual(JSON.parse(json.stdout));
    expect(exitCode).toBe(json.exitCode);
  });

  it('lists the users of a secure ensemble', async () => {
    await world.prepare('cluster:down', '--volumes');
    await world.prepare('cluster:up', '--secure --size 1');
    await world.prepare('cluster:user:add', 'alice --out ~/alice');
    expect((await world.run('cluster:user:ls', '--format {{.Name}}:{{.State}}')).stdout).toBe('alice:active\n');
  });

  it('does not show a secret that the JSON hides', async () => {
    world.znodes.put('/config/shop/password', {
      data: 'hunter2',
      acl: [{ scheme: 'digest', id: 'alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=', permissions: ['read'] }],
    });
    const env = { ZKD_AUTH: 'digest:alice:secret' };
    const { stdout } = await world.run('config:export', '--format {{.Keys}}', { env });
    expect(stdout).toContain('"secret":true');
    expect(stdout).not.toContain('hunter2');
  });

  it('keeps the exit code of --check', async () => {
    const result = await world.run('lock:inspect', '/locks/job --check --format {{.Lock.Held}}');
    expect(result).toMatchObject({ exitCode: 10, stdout: 'true\n' });
  });

  it('keeps the exit code of an unhealthy ensemble, and names the causes on stderr', async () => {
    await world.prepare('cluster:stop', '--member 1');
    const result = await world.run('cluster:status', '--format {{.Healthy}}');
    expect(result).toMatchObject({ exitCode: 10, stdout: 'false\n' });
    expect(result.stderr).toContain('member 1');
  });

  it('leaves a failure as text on stderr', async () => {
    const result = await world.run('znode:stat', '/missing --format {{.Path}}');
    expect(result).toMatchObject({ exitCode: 3, stdout: '' });
    expect(result.stderr).toMatch(/^Error: /);
  });

  it.each(['name', 'json', 'wide', 'invalid'])('overrides ZKD_OUTPUT=%s', async (format) => {
    const result = await world.run('containers:ls', '--format {{.Port}}', { env: { ZKD_OUTPUT: format } });
    expect(result).toMatchObject({ exitCode: 0, stdout: '80\n81\n' });
  });

  it('overrides ZKD_CLUSTER_FORMAT, so that cluster env writes no file', async () => {
    const env = { ZKD_CLUSTER_FORMAT: 'github', GITHUB_ENV: 'github.env' };
    expect((await world.run('cluster:env', '--format {{.ZKD_CLUSTER}}', { env })).stdout).toBe('zk\n');
    await expect(readFile('github.env')).rejects.toThrow('ENOENT');
  });

  it('is printed with -q', async () => {
    expect(await world.run('cluster:ls', '-q --format {{.Name}}')).toMatchObject({ stdout: 'zk\n', stderr: '' });
  });

  it('ends quietly if the reader has left', async () => {
    const result = await world.run('cluster:ls', '--format {{.Name}}', { readerLeavesAfter: 0 });
    expect(result).toMatchObject({ exitCode: 0, stdout: '', stderr: '' });
  });

  it('is a usage error in the shell, like any other --format', async () => {
    const input = "ls /app --format='{{.Name}}'\n";
    expect(await world.run('znode:shell', '', { input })).toMatchObject({ exitCode: 2, stdout: '' });
  });

  it('is only data if it is not the value of --format', async () => {
    expect((await world.run('config:get', 'missing --default {{.Key}}')).stdout).toBe('{{.Key}}');
  });

  it.each([
    ['cluster:ls', 'json', '--output json'],
    ['cluster:ls', 'yaml', '--output yaml'],
    ['cluster:ls', 'name', '--output name'],
    ['config:ls', 'table', '--output table'],
    ['config:ls', 'wide', '--output wide'],
    ['config:ls', 'nonsense', '--output nonsense'],
    ['config:export', 'json', '--json'],
    ['cluster:env', 'shell', ''],
  ])('is not assumed for %s --format %s, which means "%s"', async (id, value, flags) => {
    const { stdout, stderr, exitCode } = await world.run(id, flags);
    expect(await world.run(id, `--format ${value}`)).toMatchObject({ stdout, stderr, exitCode });
  });
});

describe('before it connects, a command rejects', () => {
  const ARGUMENTS: Readonly<Record<string, string>> = {
    'cluster backup inspect': 'zk.tar.gz',
    'cluster helper-pod': 'zk-0',
    'cluster query': 'srvr',
    'config get': 'key',
    'lb up': 'web',
    'session inspect': '0x1',
    'znode diff': '/a /b',
  };
  const argumentsOf = (name: string): string => {
    if (/^(znode|lock|leader) /.test(name)) return ARGUMENTS[name] ?? '/a';
    return ARGUMENTS[name] ?? (/^containers (?!diff)/.test(name) ? 'web' : '');
  };

  it.each(commands.filter(takesTemplate))('an unknown field of $name, and lists the fields', async ({ id, name }) => {
    const result = await runOffline(id, `${argumentsOf(name)} --format {{.Nothing}}`);
    expect(result).toMatchObject(REJECTED);
    expect(result.stderr).toMatch(/^Error: Unknown field \.Nothing\. The fields are: \w+/);
  });

  it.each([
    ['containers:ls', 'web --format {{range\t.Tags}} --cluster zk'],
    ['lock:inspect', '/a -f {{if\t.Lock.Held}}'],
    ['cluster:status', '--watch --format {{.Healthy}}'],
  ])('%s %s, and suggests jq', async (id, line) => {
    const result = await runOffline(id, line);
    expect(result).toMatchObject(REJECTED);
    expect(result.stderr).toContain('Use --json, and filter it with jq');
  });

  it.each([
    ['config:status', '--prune --format {{.Path}}'],
    ['config:status', '--forget web:/a --format {{.Path}}'],
    ['cluster:query', 'srst --yes --format {{.Word}}'],
    ['cluster:down', 'zk --format {{.Cluster}}'],
    ['znode:rm', '/a --format {{.Path}}'],
    ['znode:find', '/a --delete --yes --format {{.Path}}'],
    ['config:apply', 'a.yaml --format {{.Version}}'],
  ])('a template for the change %s %s', async (id, line) => {
    const result = await runOffline(id, line);
    expect(result).toMatchObject(REJECTED);
    expect(result.stderr).toContain('Use --json, and filter it with jq');
  });

  it.each([
    ['cluster:ls', '--output wide'],
    ['cluster:ls', '-o json'],
    ['cluster:ls', '--format name'],
    ['cluster:env', '--format github'],
    ['doctor', '--output prometheus'],
  ])('a template for %s %s', async (id, line) => {
    for (const words of [`${line} --format {{.}}`, `--format {{.}} ${line}`]) {
      const result = await runOffline(id, words);
      expect(result).toMatchObject(REJECTED);
      expect(result.stderr).toMatch(/cannot be used with|only be specified once/);
    }
  });

  it('a template with --json, in a JSON document', async () => {
    const { stdout, openings } = await runOffline('cluster:ls', '--json --format {{.Name}}');
    expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'usage' } });
    expect(openings).toEqual([]);
  });
});

it('of the commands that always make changes, only lb up takes a template', () => {
  expect(commands.filter(takesTemplate).filter(({ changes }) => changes === true)).toMatchObject([{ name: 'lb up' }]);
});

it('the value of another flag is no template, even if it starts like -f', async () => {
  const { stdout } = await (await createChangeWorld()).run('config:get', 'app/none --default -f{{x}}');
  expect(stdout).toContain('-f{{x}}');
});

describe('the error for a value of --format', () => {
  /** These commands write a file, and accept no value at all. */
  const WITHOUT_FORMAT = ['cluster backup', 'cluster user add', 'config render', 'znode export'];

  it.each(commands.filter(({ name }) => !WITHOUT_FORMAT.includes(name)))(
    'does not call it unknown in $name',
    async ({ id }) => {
      for (const line of ['--format Other', '--format=a,b', '--format']) {
        const result = await runOffline(id, line);
        expect(result).toMatchObject(REJECTED);
        expect(result.stderr).not.toMatch(/Unknown flag/);
      }
    },
  );

  it.each([
    ['config:export', 'web --format dotenv', '--format "dotenv" is not valid: use json, or a template'],
    ['cluster:ls', '--format=JSON', '--format "JSON" is not valid: use a value of --output, or a template'],
    ['znode:rm', '/a --format {{.Path}}', '--format "{{.Path}}" is not valid: use json\n'],
    ['znode:stat', '/a --format --quiet', '--format requires a value: use json'],
  ])('says what %s accepts instead of %s', async (id, line, message) => {
    expect((await runOffline(id, line)).stderr).toContain(message);
  });
});
