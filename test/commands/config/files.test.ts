import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { digestId, parseAcl } from '../../../src/zookeeper/index.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

const ALICE = { env: { ZKD_AUTH: 'digest:alice:pass' } };
const RESTRICTED_ACL = parseAcl(`digest:${digestId('alice:pass')}:cdrwa`);
/** A znode that is readable although its parent is restricted, because ZooKeeper does not inherit ACLs. */
const OPEN_BELOW = { data: 'leaked' };

let world: ZnodeWorld;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-config-'));
});
afterAll(() => rm(folder, { recursive: true }));
beforeEach(() => {
  world = createZnodeWorld('config');
  world.znodes.put('/config/shop/db/url', { data: 'jdbc:shop' });
  world.znodes.put('/config/shop/color', { data: 'blue' });
  world.znodes.put('/config/orders/color', { data: 'red' });
});

function addSecrets(): void {
  world.znodes.put('/config/shop/secret', { acl: RESTRICTED_ACL });
  world.znodes.put('/config/shop/secret/token', { data: 'hidden', acl: RESTRICTED_ACL });
  world.znodes.put('/config/shop/secret/open', OPEN_BELOW);
}

const keysNow = async (): Promise<unknown> => (await world.json('export', [], ALICE)).document['keys'];
const containing = (text: string): string => expect.stringContaining(text) as string;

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
    const before = await keysNow();
    const { document } = await world.json('apply', ['-', '--prune'], { ...ALICE, input: withSecrets.stdout });
    expect(document).toMatchObject({ changed: [] });
    expect(await keysNow()).toEqual(before);
  });
});

describe('config diff', () => {
  it('reports missing, extra and changed keys in the applications of the file', async () => {
    const input = 'shop:\n  color: green\n  size: 3\n';
    const { exitCode, stdout, stderr } = await world.run('diff', ['-'], { input });
    expect({ exitCode, stderr }).toEqual({ exitCode: 10, stderr: '' });
    expect(stdout).toBe('~ shop/color  "blue" -> "green"\n- shop/db.url  "jdbc:shop"\n+ shop/size  "3"\n');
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

describe('config apply', () => {
  const input = 'shop:\n  color: green\n  size: 3\n';

  it('shows the differences, and writes them after confirmation', async () => {
    expect(await world.run('apply', ['-'], { input })).toMatchObject({ exitCode: 2, stderr: containing('--yes') });
    const { exitCode, stdout, stderr } = await world.run('apply', ['-', '--yes'], { input });
    expect({ exitCode, stdout }).toEqual({
      exitCode: 0,
      stdout: containing('~ shop/color  "blue" -> "green"\n+ shop/size  "3"\n2 keys changed, revision '),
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

  it('puts the keys of Spring’s application.yml below --app, and warns without it', async () => {
    const input = 'server:\n  port: 8080\nspring:\n  application:\n    name: shop\n';
    expect(await world.run('apply', ['-', '--dry-run'], { input })).toMatchObject({
      stderr: containing('use --app shop'),
    });
    const { stdout, stderr } = await world.run('apply', ['-', '--yes', '--app', 'shop'], { input });
    expect(stdout).toContain('+ shop/server.port  "8080"\n+ shop/spring.application.name  "shop"\n');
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
      world = createZnodeWorld('config');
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
