/** The completion of znode paths and of the names of remotes. */
import { beforeEach, describe, expect, it } from 'vitest';
import { expectationAt } from '../../../src/cli/completion/expected.js';
import { pathArgument } from '../../../src/cli/flags/znode/znode.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { loadCommands } from '../../support/commands.js';
import { loadConfig, type RunOptions } from '../../support/run-command.js';
import { createRemoteWorld } from '../../support/worlds/remote-world.js';

useFakeHostPorts();

let world: Awaited<ReturnType<typeof createRemoteWorld>>;
beforeEach(async () => {
  world = await createRemoteWorld();
  for (const path of ['/tab/one', '/jail/tab/inside']) world.znodes.put(path);
  await world.prepare('remote:add', 'prod --connect far:2181/jail --auth-file auth --protect');
});

/** Completes the line, in which `''` is an empty word. Asserts that it is silent, and leaves no session open. */
async function complete(line: string, options?: RunOptions) {
  const result = await world.run('completion:candidates', `--shell zsh -- ${line}`, options);
  expect(result).toMatchObject({ exitCode: 0, stderr: '', mutations: [] });
  expect(result.sessionStates.filter((state) => state !== 'closed')).toEqual([]);
  const candidates = result.stdout.split('\n').slice(1, -1);
  return { ...result, offered: candidates.map((candidate) => candidate.split('\t')[0]) };
}

describe('the path of a znode', () => {
  it.each([
    ['znode get /tab/', '/tab/one'],
    ['lock run --no-wait /ta', '/tab/'],
    ['config ls --root=/ta', '--root=/tab/'],
    ['znode get --connect a:1/jail /tab/', '/tab/inside'],
    ['znode rm --cluster prod /tab/', '/tab/inside'],
    ['znode cp --to-cluster prod /tab/', '/tab/one'],
    ['znode cp --to-cluster prod /tab /tab/', '/tab/inside'],
    ['znode diff --cluster prod /tab /tab/', '/tab/inside'],
    ["znode ls --cluster prod ''", '/tab/'],
  ])('in %j is %s', async (line, path) => expect((await complete(line)).offered).toEqual([path]));

  it('is completed in every argument that is parsed as one', async () => {
    const surface = await loadConfig();
    const types: string[] = [];
    for (const [id, command] of await loadCommands())
      for (const [index, argument] of Object.values(command.args).entries()) {
        if ((argument as { parse?: unknown }).parse !== pathArgument.path.parse) continue;
        const words = [...id.split(':'), ...Array.from({ length: index + 1 }, () => '/')];
        types.push(`${id} ${expectationAt(surface, words).type}`);
      }
    expect(types).toContain('lock:run znode');
    expect(types.filter((type) => !type.endsWith('znode'))).toEqual([]);
  });

  it("is read with a remote's own credentials", async () => {
    const { sessions } = await complete('znode get /', { env: { ZKD_CLUSTER: 'prod', ZKD_AUTH: 'digest:env:x' } });
    expect(sessions).toMatchObject([{ auth: [{ credential: 'remote:secret' }] }]);
  });

  it('is read with the flags on the line, after their variables are expanded', async () => {
    const env = { SERVERS: 'a:1', ZKD_AUTH: 'digest:env:x' };
    const { sessions } = await complete('znode get --connect "$SERVERS" --auth-file other-auth /', { env });
    expect(sessions).toMatchObject([{ servers: [{ host: 'a', port: 1 }], auth: [{ credential: 'other:secret' }] }]);
  });

  it.each([
    'znode get --connect a:1 --via-command nc /',
    'znode cp --to-connect a:1 --to-via-command nc /tab /',
    'znode get --connect a:b:c: /',
    'znode get --auth-file missing /',
    'znode get --cluster missing /',
  ])('is not looked up for %j', async (line) => {
    expect(await complete(line)).toMatchObject({ offered: [], sessions: [] });
  });

  it('is not completed, and nobody is prompted, if the ensemble is ambiguous', async () => {
    await world.up({ name: 'second', explicitSettings: { size: 1, clientPort: 3181 } });
    const options = { tty: true, env: { ZKD_CLUSTER: '', CI: '' } };
    expect(await complete('znode get /', options)).toMatchObject({ offered: [], sessions: [] });
  });

  it('is not completed if the servers are unavailable', async () => {
    world.znodes.unreachable = 'refuses connections';
    expect((await complete('znode get /')).offered).toEqual([]);
  });

  it('is not offered without --shell, which decides how it is quoted', async () => {
    expect(await world.run('completion:candidates', '-- znode get /')).toMatchObject({
      exitCode: 2,
      stdout: '',
      sessions: [],
    });
  });
});

describe('the name of a remote', () => {
  it.each([
    ["znode get --cluster ''", ['prod', 'zk']],
    ['znode cp --to-cluster=p', ['--to-cluster=prod']],
    ["cluster status ''", ['prod', 'zk']],
    ["remote rm ''", ['prod']],
    ["remote add ''", []],
    ["cluster down ''", ['zk']],
    ["cluster down --cluster ''", ['zk']],
  ])('in %j is one of %j', async (line, names) => expect((await complete(line)).offered).toEqual(names));

  it('is left out if the file of remotes is damaged', async () => {
    await world.store('{');
    expect((await complete("cluster status ''")).offered).toEqual(['zk']);
  });
});
