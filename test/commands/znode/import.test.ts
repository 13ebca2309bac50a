import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { useSmallTree, world } from '../../support/fixtures/small-tree.js';
import { signalsFromNow } from '../../support/signals.js';

useSmallTree();

it('znode import stops waiting for stdin when it is interrupted', async () => {
  const signal = signalsFromNow();
  let isReleased = false;
  const unref = (): void => {
    isReleased = true;
  };
  const input = Object.assign(new Readable({ read: () => signal('SIGINT') }), { unref });
  expect(await world.run('import', ['-', '/copy'], { input })).toMatchObject({
    exitCode: 130,
    sessionStates: ['closed'],
  });
  expect(isReleased).toBe(true);
});

const NAVIGATOR = '[{"h":{"acl":[],"path":"/shop","data":"b3Blbg=="},"t":[]}]';
const ZK_SHELL = { '/shop': { content: 'b3Blbg==', acls: [] } };

it.each([
  ['an export of ZooNavigator', gzipSync(NAVIGATOR)],
  ['an export of ZooNavigator', Buffer.from(NAVIGATOR.slice(1, -1))],
  ['an export of zk-shell', Buffer.from(JSON.stringify(ZK_SHELL, null, 4))],
  ['an export of zk-shell', Buffer.from(JSON.stringify(ZK_SHELL))],
  ['not the header of a zkd export', Buffer.from('[\n{"path":"/shop"}\n]')],
])('znode import says that a file is %s, and suggests a copy', async (format, content) => {
  const { exitCode, stderr } = await world.run('import', ['-', '/shop'], { input: Readable.from([content]) });
  expect(exitCode).toBe(2);
  expect(stderr).toContain(format);
  expect(stderr).toContain('zkd znode cp PATH PATH --connect SOURCE --to-connect DESTINATION\n');
  expect(stderr).not.toContain('jq');
});

it('znode import suggests jq for its own export that was reformatted', async () => {
  const { stdout } = await world.run('export', ['/app']);
  const records = stdout.split('\n', 2).map((line) => JSON.parse(line) as object);
  for (const input of [JSON.stringify(records, null, 2), JSON.stringify(records), JSON.stringify(records[0], null, 2)])
    expect((await world.run('import', ['-', '/copy'], { input })).stderr).toContain('jq -c');
});
