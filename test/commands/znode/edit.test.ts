import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { folder, useTextZnode, world } from '../../support/fixtures/text-znode.js';
import { signalsFromNow } from '../../support/signals.js';
import { createRemoteWorld } from '../../support/worlds/remote-world.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useTextZnode();

describe('znode edit', () => {
  /** Returns variables that select this script as the editor. `$1` is the file. */
  async function editor(script: string): Promise<Readonly<Record<string, string>>> {
    const file = join(folder, 'editor.sh');
    await writeFile(file, script);
    return { VISUAL: '', EDITOR: `sh ${file}`, TMPDIR: folder };
  }
  const leftOver = async () => (await readdir(folder)).filter((name) => name.startsWith('zkd-edit-'));

  it('writes back what was saved, and leaves no file', { tags: ['linux'] }, async () => {
    const env = await editor('[ "$(stat -c %a "$1")" = 600 ] && sed -i s/blue/green/ "$1"');
    expect(await world.run('edit', ['/app/config'], { env })).toMatchObject({
      stdout: `/app/config: written, version 1, 5 bytes (on ${CONNECT})\n`,
      exitCode: 0,
    });
    expect(world.znodes.text('/app/config')).toBe('green');
    expect(await leftOver()).toEqual([]);
    expect((await world.json('edit', ['/app/config'], { env: await editor('echo red >"$1"') })).document).toMatchObject(
      {
        path: '/app/config',
        changed: true,
        stat: { version: 2 },
      },
    );
    // The editor added the final newline, so it is not written.
    expect(world.znodes.text('/app/config')).toBe('red');
  });

  it.each([
    ['a\r\nb', '\r\n', 'a\r\nb'],
    ['a\r\nb', '\n', 'a\r\nb'],
    ['a\r\nb\r', '\n', 'a\r\nb\r'],
    ['a\r\nb\r', '\r\n', 'a\r\nb\r'],
    ['a\r\nb', 'c\r\n', 'a\r\nbc'],
    ['a\r\n', 'b\r\n', 'a\r\nb\r\n'],
  ])('adds no line end to %j if the editor appends %j', async (before, appended, after) => {
    world.znodes.put('/windows', { data: before });
    const env = await editor(`printf %s '${appended}' >>"$1"`);
    expect((await world.json('edit', ['/windows'], { env })).document).toMatchObject({ changed: after !== before });
    expect(world.znodes.text('/windows')).toBe(after);
  });

  it('leaves Ctrl-C to the editor, which may use it for something else', async () => {
    const signal = signalsFromNow();
    const started = join(folder, 'started');
    const env = await editor(`touch ${started}; while [ -e ${started} ]; do sleep 0.02; done; echo green >"$1"`);
    const edited = world.run('edit', ['/app/config'], { env });
    await expect.poll(() => readdir(folder), { timeout: 5000 }).toContain('started');
    signal('SIGINT');
    await rm(started);
    expect(await edited).toMatchObject({
      exitCode: 0,
      stdout: `/app/config: written, version 1, 5 bytes (on ${CONNECT})\n`,
    });
  });

  it('writes nothing if nothing was changed or the editor fails', async () => {
    expect(await world.json('edit', ['/app/config'], { env: await editor('true') })).toMatchObject({
      exitCode: 0,
      document: { changed: false },
    });
    expect(await world.run('edit', ['/app/config'], { env: await editor('exit 3') })).toMatchObject({
      exitCode: 1,
      stdout: '',
    });
    expect(await leftOver()).toEqual([]);
    expect(world.znodes.tree.stat('/app/config')).toMatchObject({ version: 0 });
  });

  it('keeps the text in a file if another client has changed the node', async () => {
    const env = await editor('echo mine >"$1"');
    let reads = 0;
    world.znodes.onRequest = ({ method }) => {
      if (method === 'get' && ++reads === 1) setTimeout(() => world.znodes.put('/app/config', { data: 'theirs' }), 1);
    };
    const { exitCode, document } = await world.json('edit', ['/app/config'], { env });
    expect(exitCode).toBe(4);
    const { message, details } = document['error'] as {
      readonly message: string;
      readonly details: { readonly file: string };
    };
    expect(message).toContain(details.file);
    expect(await readFile(details.file, 'utf8')).toBe('mine');
    expect(world.znodes.text('/app/config')).toBe('theirs');
    await rm(join(details.file, '..'), { recursive: true });
  });

  it('suggests how to create a node again that was removed meanwhile', async () => {
    const env = await editor('echo mine >"$1"');
    world.znodes.onRequest = ({ method }) => {
      if (method === 'get') setTimeout(() => world.znodes.remove('/app/config'), 1);
    };
    const { exitCode, document } = await world.json('edit', ['/app/config'], { env });
    const { suggestions, details } = document['error'] as { suggestions: string[]; details: { readonly file: string } };
    expect([exitCode, suggestions]).toEqual([
      4,
      [`zkd znode create /app/config --file ${details.file} --connect zoo-1:2181,zoo-2:2182`],
    ]);
    await rm(join(details.file, '..'), { recursive: true });
  });

  it('keeps the text if the outcome of the write is unknown, and does not claim that it failed', async () => {
    world.znodes.failNext('set', 'connection-lost', { applied: true });
    const { exitCode, document } = await world.json('edit', ['/app/config'], { env: await editor('echo mine >"$1"') });
    expect(exitCode).toBe(6);
    const { message, details } = document['error'] as {
      readonly message: string;
      readonly details: { readonly file: string };
    };
    expect(message).toMatch(/^The text may not have been written: .*may or may not have been applied/);
    expect(await readFile(details.file, 'utf8')).toBe('mine');
    for (const name of await leftOver()) await rm(join(folder, name), { recursive: true });
  });

  it('does not overwrite a node that was deleted and created again', async () => {
    const env = await editor('echo mine >"$1"');
    world.znodes.onRequest = ({ method }) => {
      if (method !== 'get') return;
      world.znodes.onRequest = () => undefined;
      setTimeout(() => {
        world.znodes.remove('/app/config');
        world.znodes.put('/app/config', { data: 'another' });
      }, 1);
    };
    expect(await world.run('edit', ['/app/config'], { env })).toMatchObject({ exitCode: 4 });
    expect(world.znodes.text('/app/config')).toBe('another');
    for (const name of await leftOver()) await rm(join(folder, name), { recursive: true });
  });

  describe('with an edit that breaks JSON', () => {
    /** The first run of this editor breaks the JSON, and the second corrects it. */
    const SCRIPT = `if grep -q secret "$1"; then echo '{"a":2}' >"$1"; else echo '{"a":"secret",}' >"$1"; fi`;
    beforeEach(() => world.znodes.put('/app/config', { data: '{"a":1}' }));
    afterEach(async () => {
      for (const name of await leftOver()) await rm(join(folder, name), { recursive: true });
    });

    it.each([
      ['lets the user correct the text', [true], '{"a":2}'],
      ['writes it after a confirmation', [false, true], '{"a":"secret",}'],
    ])('%s', async (_, answers, text) => {
      const options = { env: await editor(SCRIPT), tty: true, answer: () => answers.shift() ?? expect.fail() };
      expect(await world.run('edit', ['/app/config'], options)).toMatchObject({ exitCode: 0 });
      expect([world.znodes.text('/app/config'), answers, await leftOver()]).toEqual([text, [], []]);
    });

    it.each([
      ['after a "no"', { tty: true, answer: () => false }, 12],
      ['after Ctrl-C', { tty: true, answer: () => Promise.reject(new ZkdError('interrupted', 'Interrupted')) }, 130],
      ['without a terminal', {}, 2],
    ])('keeps the text in a file %s', async (_, options, expected) => {
      const { exitCode, stderr } = await world.run('edit', ['/app/config'], { env: await editor(SCRIPT), ...options });
      expect([exitCode, world.znodes.text('/app/config')]).toEqual([expected, '{"a":1}']);
      expect(await readFile(/--file (\S+)/.exec(stderr)?.[1] ?? '', 'utf8')).toBe('{"a":"secret",}');
      expect(stderr).toContain('not valid JSON (line 1, column 15)');
      expect(stderr).not.toContain('secret');
    });

    it("asks for a protected remote's name only before the write, and keeps the text without it", async () => {
      const remotes = await createRemoteWorld();
      await remotes.prepare('remote:add', 'prod --connect zk1 --protect');
      await remotes.prepare('znode:set', '/app/config {}');
      const answer = vi.fn(() => false);
      const options = { env: await editor(SCRIPT), tty: true, answer };
      const { exitCode, stderr, mutations } = await remotes.run('znode:edit', '/app/config --cluster prod', options);
      expect(answer.mock.calls).toEqual([['Edit the text again?'], [expect.stringContaining('protected remote')]]);
      expect([exitCode, mutations]).toEqual([12, []]);
      expect(await readFile(/--file (\S+)/.exec(stderr)?.[1] ?? '', 'utf8')).toBe('{"a":"secret",}');
    });

    it('only warns with --yes', async () => {
      const { stderr } = await world.run('edit', ['/app/config', '--yes'], { env: await editor(SCRIPT) });
      expect(stderr).toContain('not valid JSON');
      expect(world.znodes.text('/app/config')).toBe('{"a":"secret",}');
    });

    it.each(['42', '{"a":'])('asks nothing if the old data is %s', async (data) => {
      world.znodes.put('/app/config', { data });
      expect(await world.run('edit', ['/app/config'], { env: await editor(SCRIPT) })).toMatchObject({ exitCode: 0 });
    });
  });

  it('rejects binary data and missing nodes', async () => {
    world.znodes.put('/app/logo', { data: Buffer.from([0xff, 0xfe]) });
    expect(await world.run('edit', ['/app/logo'], { env: await editor('true') })).toMatchObject({ exitCode: 2 });
    expect(await world.run('edit', ['/none'], { env: await editor('true') })).toMatchObject({ exitCode: 3 });
    expect(await leftOver()).toEqual([]);
  });
});
