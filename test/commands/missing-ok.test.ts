/** `--missing-ok` covers the absence of the thing to be removed, and no other failure. */
import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../src/errors.js';
import { digestId, parseAcl } from '../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { runCommand } from '../support/run-command.js';
import { createChangeWorld, type ChangeRun, type ChangeWorld } from '../support/worlds/change-world.js';

useFakeHostPorts();

let world: ChangeWorld;
beforeEach(async () => {
  world = await createChangeWorld();
});

function run(line: string): Promise<ChangeRun> {
  const [id = '', ...argv] = line.split(' ');
  return world.run(id, argv.join(' '));
}

const IN_ZOOKEEPER: [string, object][] = [
  ['znode:rm /gone/child', { removed: 0 }],
  ['znode:rm /gone --recursive --yes', { removed: 0, ephemerals: 0 }],
  ['znode:quota:rm /app', { serverPath: '/app', usage: null }],
  ['config:rm shop/gone', { changed: [] }],
  ['config:rm gone --recursive --yes', { changed: [] }],
  ['config:status --forget gone:/app.env', { forgotten: [] }],
  ['containers:deregister gone', { removed: [] }],
  ['containers:deregister web/gone', { removed: [] }],
  ['lock:break /locks/gone', { broken: false }],
];
const ELSEWHERE = [
  'cluster:rm gone',
  'cluster:rm zk --member 7',
  'cluster:user:rm bob',
  'lb:rm gone',
  'remote:rm gone',
];

describe.each([...IN_ZOOKEEPER, ...ELSEWHERE.map((line): [string, object] => [line, { changed: false }])])(
  '%s',
  (line, document) => {
    it('names --missing-ok, and succeeds with it', async () => {
      if (line.startsWith('cluster:user')) {
        await world.prepare('cluster:down', '--volumes');
        await world.prepare('cluster:up', '--secure');
      }
      expect(await run(line)).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('--missing-ok') as string });
      for (const dryRun of [true, false]) {
        const { exitCode, stdout } = await run(`${line} --missing-ok --json ${dryRun ? '--dry-run' : ''}`);
        expect([exitCode, JSON.parse(stdout)]).toMatchObject([0, { ...document, dryRun }]);
      }
    });
  },
);

describe.each(IN_ZOOKEEPER)('%s --missing-ok', (line) => {
  it('fails for an absent ensemble, an absent chroot and an outage', async () => {
    for (const target of ['--cluster other', '--connect 127.0.0.1:2181/typo']) {
      const { exitCode, stderr } = await run(`${line} --missing-ok ${target}`);
      expect([exitCode, stderr]).toEqual([3, expect.not.stringMatching(/--missing-ok|Caused by: The chroot/)]);
    }
    expect(await run(`${line} --missing-ok --connect 127.0.0.1:2181/app`)).toMatchObject({ exitCode: 0 });
    world.znodes.unreachable = 'No server responds';
    expect(await run(`${line} --missing-ok`)).toMatchObject({ exitCode: 6 });
  });
});

describe('--missing-ok', () => {
  it.each([
    ['znode:rm /app', 4],
    ['znode:rm /gone --recursive', 2],
    ['znode:rm /config/secret/key', 11],
    ['config:rm secret --recursive --yes', 11],
    ['lock:break /config/secret', 11],
    ['lock:break /app', 3],
    ['cluster:rm zk', 12],
    ['cluster:rm other --member 1', 3],
    ['cluster:user:rm bob --cluster other', 3],
  ])('does not hide the failure of %s', async (line, exitCode) => {
    world.znodes.put('/config/secret', { acl: parseAcl(`digest:${digestId('alice:pass')}:cdrwa`) });
    world.znodes.put('/config/secret/key');
    expect(await run(`${line} --missing-ok`)).toMatchObject({ exitCode });
  });

  it.each(['cluster:rm', 'lb:rm'])('does not hide an unavailable engine from %s', async (id) => {
    const outage = new ZkdError('engine-unavailable', 'No engine');
    expect(await runCommand(id, ['gone', '--missing-ok'], outage)).toMatchObject({ exitCode: 5 });
  });

  it('does not take a service for an absent instance', async () => {
    await world.prepare('containers:run', '--service web --port 80 web:1');
    await world.prepare('containers:agent', '--once');
    expect(await run('containers:deregister web --missing-ok')).toMatchObject({ exitCode: 3 });
  });

  it('warns about a wildcard that matches nothing literally', async () => {
    const { exitCode, stderr } = await run('znode:rm /app/* --missing-ok');
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('Warning:')]);
  });
});

describe('cluster rm', () => {
  it('suggests down instead of up for an absent ensemble', async () => {
    const { stderr } = await run('cluster:rm gone');
    expect(stderr).toContain('zkd cluster down gone');
    expect(stderr).not.toContain('cluster up');
  });

  it('removes with --missing-ok what is left of the selected members, and nothing else', async () => {
    const first = await run('cluster:rm zk --member 7 --member 2 --force --missing-ok --json');
    expect(JSON.parse(first.stdout)).toMatchObject({ members: [{ id: 2 }], volumes: [] });
    expect(await run('cluster:rm zk --member 2 --force --missing-ok')).toMatchObject({ exitCode: 0, mutations: [] });
    const last = await run('cluster:rm zk --member 2 --volumes --missing-ok --json');
    const volumes = ['conf', 'data', 'datalog'].map((kind) => `zkd-zk-2-${kind}`);
    expect(JSON.parse(last.stdout)).toMatchObject({ members: [], volumes });
  });
});
