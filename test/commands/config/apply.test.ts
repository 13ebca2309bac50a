import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import {
  addSecrets,
  containing,
  clearWorld,
  folder,
  keysNow,
  useConfigFiles,
  world,
} from '../../support/fixtures/config-files.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useConfigFiles();

describe('config apply', () => {
  const input = 'shop:\n  color: green\n  size: 3\n';

  it('shows the differences, and writes them after confirmation', async () => {
    expect(await world.run('apply', ['-'], { input })).toMatchObject({ exitCode: 2, stderr: containing('--yes') });
    const { exitCode, stdout, stderr } = await world.run('apply', ['-', '--yes'], { input });
    expect({ exitCode, stdout }).toEqual({
      exitCode: 0,
      stdout: containing('~ shop/color  "blue" -> "green"\n+ shop/size  3\n2 keys changed, revision '),
    });
    expect(stderr).toContain('1 key not in the file; use --prune to remove it');
    expect(await keysNow()).toMatchObject([
      { key: 'orders/color', value: 'red' },
      { key: 'shop/color', value: 'green' },
      { key: 'shop/db.url', value: 'jdbc:shop' },
      { key: 'shop/size', value: '3' },
    ]);
    expect(await world.run('apply', ['-', '--yes'], { input })).toMatchObject({
      exitCode: 0,
      stdout: `Nothing to do (on ${CONNECT})\n`,
    });
  });

  it('names the real action in its prompt', async () => {
    const file = join(folder, 'prompt.yaml');
    await writeFile(file, input);
    const answer = vi.fn(() => false);
    await world.run('apply', [file], { tty: true, answer });
    expect(answer).toHaveBeenCalledWith(expect.stringContaining('Set 2 keys?'));
  });

  it('puts the keys of Spring’s application.yml below --app, and rejects the file without it', async () => {
    const input = 'server:\n  port: 8080\nspring:\n  application:\n    name: shop\n';
    expect(await world.run('apply', ['-', '--yes'], { input })).toMatchObject({
      exitCode: 2,
      stderr: containing('with --app shop'),
    });
    expect(await world.run('apply', ['-', '--dry-run', '--format', 'plain-yaml'], { input })).toMatchObject({
      stdout: containing('+ spring/application.name'),
    });
    const { stdout, stderr } = await world.run('apply', ['-', '--yes', '--app', 'shop'], { input });
    expect(stdout).toContain('+ shop/server.port  8080\n+ shop/spring.application.name  "shop"\n');
    expect(stderr).not.toContain('Warning');
  });

  it('shows only the names if very many keys differ', async () => {
    const keys = Array.from({ length: 1001 }, (_, number) => `k${number}: value`);
    const { exitCode, stdout } = await world.run('apply', ['-', '--yes'], { input: `many: {${keys.join(', ')}}` });
    expect(exitCode).toBe(0);
    expect(stdout).toContain('+ many/k1000\n');
    expect(stdout).not.toContain('value');
  });

  it('removes keys that are not in the file with --prune, and touches no other application', async () => {
    expect((await world.json('apply', ['-', '--prune'], { input })).document).toEqual({
      changed: expect.arrayContaining([
        { key: 'shop/color', action: 'changed' },
        { key: 'shop/db.url', action: 'deleted' },
        { key: 'shop/size', action: 'created' },
      ]) as unknown,
      version: expect.any(Number) as number,
      dryRun: false,
    });
    expect(await keysNow()).toMatchObject([{ key: 'orders/color' }, { key: 'shop/color' }, { key: 'shop/size' }]);
  });

  it('changes nothing with --dry-run, and prints what it would change', async () => {
    const before = world.znodes.tree.paths;
    const { document, exitCode } = await world.json('apply', ['-', '--dry-run', '--prune'], { input });
    expect({ exitCode, document }).toMatchObject({
      exitCode: 0,
      document: {
        changed: [
          { key: 'shop/color', action: 'changed' },
          { key: 'shop/db.url', action: 'deleted' },
          { key: 'shop/size', action: 'created' },
        ],
        dryRun: true,
      },
    });
    expect(world.znodes.tree.paths).toEqual(before);
    expect(world.znodes.text('/config/shop/color')).toBe('blue');
  });

  it('fails with a conflict if another client changes a key of the file meanwhile, even an up-to-date one', async () => {
    const file = 'shop: {color: green, db.url: "jdbc:shop"}';
    for (const path of ['/config/shop/color', '/config/shop/db/url']) {
      clearWorld();
      world.znodes.put('/config/shop/db/url', { data: 'jdbc:shop' });
      world.znodes.put('/config/shop/color', { data: 'blue' });
      // The differences are printed after the keys are read, and before they are written.
      let isChanged = false;
      const onWrite = (): boolean => {
        if (!isChanged) world.znodes.put(path, { data: 'mine' });
        isChanged = true;
        return true;
      };
      const { exitCode, stderr } = await world.run('apply', ['-', '--yes'], { input: file, onWrite });
      expect({ exitCode, stderr }, path).toMatchObject({ exitCode: 4, stderr: containing('Error: ') });
      expect(world.znodes.text(path)).toBe('mine');
    }
  });

  it('rejects a file that marks a missing key as secret, or has keys that are not readable', async () => {
    expect(await world.json('apply', ['-', '--yes'], { input: 'shop: {token: !secret ""}' })).toMatchObject({
      exitCode: 2,
      document: { error: { details: { keys: ['shop/token'] } } },
    });
    addSecrets();
    expect(await world.json('apply', ['-', '--yes'], { input: 'shop: {color: green, secret.token: x}' })).toMatchObject(
      {
        exitCode: 11,
        document: { error: { code: 'denied', details: { keys: ['shop/secret.token'] } } },
      },
    );
    expect(world.znodes.text('/config/shop/color')).toBe('blue');
  });

  it('reads files, and names an invalid one in the error', async () => {
    const file = join(folder, 'config.yaml');
    await writeFile(file, 'shop:\n  color:\n');
    expect(await world.run('apply', [file])).toMatchObject({
      exitCode: 2,
      stderr: containing(`${file} is not valid\n  line 2: `),
    });
    expect(await world.run('apply', [join(folder, 'none')])).toMatchObject({
      exitCode: 2,
      stderr: containing('cannot be read'),
    });
  });

  it.each([
    [['apply', '/dev/zero'], 'The file cannot be read: the size limit is 16 MB'],
    [['render', '/dev/zero'], 'The template cannot be read: the size limit is 1 MB'],
    [['sync', '--template', '/dev/zero', '--target', 'a:/b'], 'The template cannot be read: the size limit is 1 MB'],
    [['set', 'shop/color', '--file', '/dev/zero'], 'The data cannot be read: the size limit is 64 MB'],
    [['ls', '--auth-file', '/dev/zero'], 'The credentials cannot be read: the size limit is 64 KB'],
  ])('stops reading an endless file: %j', async ([command = '', ...argv], message) => {
    expect(await world.run(command, argv)).toMatchObject({ exitCode: 2, stdout: '', stderr: containing(message) });
  });
});
