import { describe, expect, it } from 'vitest';
import { addSecrets, ALICE, useConfigFiles, world } from '../../support/fixtures/config-files.js';

useConfigFiles();

describe('config export', () => {
  it('writes a file that apply and diff accept', async () => {
    const { stdout, exitCode } = await world.run('export', []);
    expect({ exitCode, stdout }).toEqual({
      exitCode: 0,
      stdout: 'orders:\n  color: red\nshop:\n  color: blue\n  db:\n    url: jdbc:shop\n',
    });
    expect(await world.run('diff', ['-'], { input: stdout })).toMatchObject({ exitCode: 0, stdout: '' });
    expect((await world.json('export', ['orders'])).document).toMatchObject({
      keys: [{ key: 'orders/color', value: 'red', base64: null, secret: false }],
    });
  });

  it('hides secrets without --show-secrets, and apply leaves them unchanged', async () => {
    addSecrets();
    const { stdout, stderr, exitCode } = await world.run('export', ['shop.secret'], ALICE);
    expect({ exitCode, stdout, stderr }).toEqual({
      exitCode: 0,
      stdout: 'shop:\n  secret:\n    open: !secret ""\n    token: !secret ""\n',
      stderr: '',
    });
    expect(await world.run('export', ['shop.secret', '--show-secrets'], ALICE)).toMatchObject({
      stdout: 'shop:\n  secret:\n    open: leaked\n    token: hidden\n',
    });
    const withSecrets = await world.run('export', [], ALICE);
    const before = (await world.run('export', ['--show-secrets'], ALICE)).stdout;
    const { document } = await world.json('apply', ['-', '--prune'], { ...ALICE, input: withSecrets.stdout });
    expect(document).toMatchObject({ changed: [] });
    expect((await world.run('export', ['--show-secrets'], ALICE)).stdout).toBe(before);
  });
});
