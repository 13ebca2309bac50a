import { describe, expect, it } from 'vitest';
import { addSecrets, ALICE, containing, useConfigFiles, world } from '../../support/fixtures/config-files.js';

useConfigFiles();

describe('config diff', () => {
  it('reports missing, extra and changed keys in the applications of the file', async () => {
    const input = 'shop:\n  color: green\n  size: 3\n';
    const { exitCode, stdout, stderr } = await world.run('diff', ['-'], { input });
    expect({ exitCode, stderr }).toEqual({ exitCode: 10, stderr: '' });
    expect(stdout).toBe('~ shop/color  "blue" -> "green"\n- shop/db.url  "jdbc:shop"\n+ shop/size  3\n');
    expect((await world.json('diff', ['-'], { input })).document).toEqual({
      different: [
        { key: 'shop/color', kind: 'changed' },
        { key: 'shop/db.url', kind: 'extra' },
        { key: 'shop/size', kind: 'missing' },
      ],
    });
  });

  it('finds no difference after apply with --ignore-extra, which it suggests', async () => {
    const input = 'shop:\n  color: blue\n';
    expect(await world.run('diff', ['-'], { input })).toMatchObject({
      exitCode: 10,
      stderr: containing('The only differences are keys that are not in the file; use --ignore-extra to ignore them'),
    });
    expect(await world.run('diff', ['-', '--ignore-extra'], { input })).toMatchObject({ exitCode: 0, stdout: '' });
  });

  it('shows no secret without --show-secrets', async () => {
    addSecrets();
    const input = 'shop:\n  secret: {token: another, fresh: brandnew}\n';
    const { stdout, stderr } = await world.run('diff', ['-'], { ...ALICE, input });
    expect(stdout + stderr).not.toMatch(/hidden|another|brandnew|leaked/);
    expect(stdout).toContain('~ shop/secret.token  secret\n');
    expect((await world.run('diff', ['-', '--show-secrets'], { ...ALICE, input })).stdout).toContain(
      '"hidden" -> "another"',
    );
  });

  it('shows the differing part of long values, and marks binary ones', async () => {
    const long = `${'x'.repeat(5000)}one${'y'.repeat(5000)}`;
    world.znodes.put('/config/long/text', { data: long });
    world.znodes.put('/config/long/bytes', { data: Buffer.from([0xff]) });
    const input = `long: {text: ${long.replace('one', 'two')}, bytes: x}`;
    const { stdout } = await world.run('diff', ['-'], { input });
    expect(stdout).toMatch(
      /~ long\/text {2}\.\.\."x+oney+"\.\.\. -> \.\.\."x+twoy+"\.\.\. {2}\(10003 -> 10003 bytes\)\n/,
    );
    expect(stdout).toContain('~ long/bytes  1 byte, not text -> "x"\n');
    expect(stdout.length).toBeLessThan(400);
  });

  it('reports a partial result if keys are not readable', async () => {
    addSecrets();
    const run = await world.run('diff', ['-'], { input: 'shop: {color: blue, db.url: "jdbc:shop", secret.token: x}' });
    expect(run).toMatchObject({ exitCode: 9, stdout: '', stderr: containing('"/config/shop/secret" cannot be read') });
  });
});
