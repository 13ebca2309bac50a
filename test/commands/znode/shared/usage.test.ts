/** Usage errors exit with 2, with and without --json, before an engine or a ZooKeeper server is contacted. */
import { beforeEach, describe, expect, it } from 'vitest';
import { loadCommands } from '../../../support/commands.js';
import { createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

const ids = [...(await loadCommands()).keys()]
  .filter((id) => id.startsWith('znode:'))
  .map((id) => id.slice('znode:'.length));
/** The required arguments after the path. */
const REST: Readonly<Record<string, readonly string[]>> = {
  'acl:set': ['world:anyone:r'],
  cp: ['/b'],
  diff: ['/b'],
  set: ['x'],
};
/** The commands whose first argument need not be a znode path. */
const WITHOUT_PATH = ['import', 'diff'];
const OPTIONAL_PATH = ['quota:get', 'shell', 'ls', 'tree', 'du', 'find'];

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
});

/** Expects a usage error with and without --json, and returns the text on stderr. */
async function expectUsageError(id: string, argv: readonly string[]): Promise<string> {
  const human = await world.run(id, argv);
  expect(human, human.stderr).toMatchObject({ exitCode: 2, stdout: '', openings: [], sessions: [] });
  expect(human.stderr).toMatch(/^Error: /);
  const json = await world.json(id, argv);
  expect(json.stderr).toMatch(/^Error: /);
  expect(json).toMatchObject({
    exitCode: 2,
    openings: [],
    sessions: [],
    document: { error: { code: 'usage', exitCode: 2 } },
  });
  return human.stderr;
}

describe.each(ids)('znode %s', (id) => {
  const needed = [...(id === 'import' ? ['-'] : ['/a']), ...(REST[id] ?? [])];

  it('rejects an unknown flag, and points to the help', async () => {
    const stderrText = await expectUsageError(id, [...needed, '--frobnicate']);
    expect(stderrText).toContain('--frobnicate');
    expect(stderrText).toContain(`zkd znode ${id.replaceAll(':', ' ')} --help`);
  });

  it('rejects too many arguments', async () => {
    await expectUsageError(id, ['/a', '/b', '/c', '/d']);
  });

  it('rejects missing arguments', async () => {
    if (!OPTIONAL_PATH.includes(id)) await expectUsageError(id, []);
  });

  it('rejects arguments after --, unless it takes a command or data', async () => {
    if (!['watch', 'set', 'create'].includes(id))
      expect(await expectUsageError(id, [...needed, '--', 'ls'])).toContain('"--" cannot be used here');
  });

  it('rejects two engines, and two ensembles', async () => {
    await expectUsageError(id, [...needed, '--cluster', 'x', '--connect', 'y:1']);
    await expectUsageError(id, [...needed, '--cluster', 'x', '--docker-host', 'tcp://x', '--context', 'y']);
  });

  it.each(['app', '', '/a//b', '/a/./b', '/a/../b', '/a\u0000b', '/a\u0007', '/\u{1f600}'])(
    'rejects the path %j',
    async (path) => {
      if (!WITHOUT_PATH.includes(id)) await expectUsageError(id, [path, ...(REST[id] ?? [])]);
    },
  );
});

it('znode find --owner requires a session id', async () => {
  const { exitCode, stderr } = await createZnodeWorld().run('find', ['/', '--owner', 'zz']);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('--owner "zz" is not valid') as string]);
});
