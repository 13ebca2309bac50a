/** How `config sync` writes a file: who may read it, and what a running program can find meanwhile. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { FileEntry } from '../../../src/engine/index.js';
import { digestId, parseAcl } from '../../../src/zookeeper/index.js';
import { fileOf, PATH, sync, useConfigDelivery, world } from '../../support/fixtures/config-delivery.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime({ maxJumpMs: 100 });
useConfigDelivery();

describe('a new file with a secret key', () => {
  const files = { '/etc/passwd': 'root:x:0:0::/:\napp:x:101:102::/:\n', '/etc/group': 'staff:x:50:\n' };

  async function deliver(user: string, ...flags: string[]): Promise<{ stderr: string; ownership: unknown[] }> {
    world.engine.addImage('shop:1', { files, user });
    await world.engine.startContainer(await world.engine.createContainer({ name: 'shop', image: 'shop:1' }));
    const { stderr } = await sync(['app', '--target', `shop:${PATH}`, ...flags], {
      env: { ZKD_AUTH: 'digest:ops:pw' },
    });
    const file = world.engine.container('shop').files.get(PATH);
    return { stderr, ownership: file ? [file.mode, file.uid, file.gid] : [] };
  }

  beforeEach(() => {
    const acl = parseAcl(`digest:${digestId('ops:pw')}:cdrwa`);
    world.znodes.put('/config/app/token', { data: 'hunter2', acl });
  });

  it.each([
    ['', [], [0o600, 0, 0]],
    ['1000', [], [0o600, 1000, 1000]],
    ['app', [], [0o600, 101, 102]],
    ['app:staff', ['--mode', '0640'], [0o640, 101, 50]],
    ['1000:staff', [], [0o600, 1000, 50]],
    ['app', ['--owner', '7'], [0o600, 7, 7]],
    ['unknown', ['--owner', '7:8'], [0o600, 7, 8]],
    ['unknown', ['--mode', '0644'], [0o644, 0, 0]],
  ])('for the user "%s" with %j gets %j', async (user, flags, expected) => {
    expect((await deliver(user, ...flags)).ownership).toEqual(expected);
  });

  it('needs --owner if the user is unknown', async () => {
    expect(await deliver('unknown')).toEqual({ stderr: expect.stringContaining('--owner') as string, ownership: [] });
  });
});

describe('the file of a running container', () => {
  const ARGV = ['app', '--target', `web-1:${PATH}`];
  const listFiles = (): string[] => [...world.engine.container('web-1').files.files('/').keys()];

  function listWrittenPaths(): string[] {
    const writes = world.engine.calls.filter(({ method }) => method === 'writeFiles');
    return writes.flatMap(({ args }) => (args[1] as FileEntry[]).map(({ path }) => path));
  }

  it('is never written in place, not even by a rollback', async () => {
    await sync(ARGV);
    world.znodes.put('/config/app/color', { data: 'red' });
    world.engine.onExec = (_, { command }) => ({ exitCode: command[0] === 'rm' ? 0 : 1 });
    expect((await sync([...ARGV, '--exec', 'reload'])).exitCode).toBe(9);
    expect([fileOf('web-1'), listFiles()]).toEqual(['COLOR=blue\n', [PATH]]);
    expect(listWrittenPaths()).not.toContain(PATH);
  });

  it("is renamed by the container's user if root may not do that", async () => {
    world.engine.onMv = ({ user }) => (user === '0' ? 1 : undefined);
    await sync(ARGV);
    expect([fileOf('web-1'), listWrittenPaths().includes(PATH)]).toEqual(['COLOR=blue\n', false]);
  });

  it.each([127, 1])('is written in place, and leaves nothing behind, if mv exits with %i', async (exitCode) => {
    world.engine.onMv = () => exitCode;
    await sync(ARGV);
    expect([fileOf('web-1'), listFiles()]).toEqual(['COLOR=blue\n', [PATH]]);
  });
});
