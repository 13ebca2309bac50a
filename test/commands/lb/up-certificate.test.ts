// @module-tag openssl
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createBalancerWorld, type BalancerWorld } from '../../support/worlds/balancer-world.js';
import { makeCertificates, makeExpiredCertificate } from '../../support/certificates.js';

let folder: string;
/** A line of the private key. */
let secret: string;
const inside = (...path: readonly string[]): string => join(folder, ...path);
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-lb-certificate-'));
  for (const name of ['shop', 'renewed']) makeCertificates(inside(name), ['shop.example']);
  secret = (await readFile(inside('shop', 'key.pem'), 'utf8')).split('\n')[1] ?? '';
});
afterAll(() => rm(folder, { recursive: true }));

let world: BalancerWorld;
beforeEach(async () => {
  world = await createBalancerWorld();
  await world.serve('web', 'web-1');
});
const flagsOf = (name: string): string[] => [
  ...['--certificate', inside(name, 'cert.pem')],
  ...['--certificate-key', inside(name, 'key.pem')],
];
function certificates(): unknown[] {
  const { files } = world.container();
  return [...files.files('/zkd').keys()].filter((path) => path.includes('certificate')).map((path) => files.get(path));
}

describe('lb up --certificate', () => {
  it('gives HAProxy the certificate in a file that only HAProxy can read, and keeps it', async () => {
    const { document } = await world.json('up', ['web', '--publish', '8443', ...flagsOf('shop')]);
    expect(document).toMatchObject({
      balancer: { certificate: { names: ['shop.example'], expiresAt: expect.any(String) as string } },
    });
    const content = expect.toSatisfy((bytes: Buffer) => bytes.includes(secret)) as Buffer;
    expect(certificates()).toEqual([{ mode: 0o600, uid: 99, gid: 99, content }]);
    expect((await world.json('up', ['web'])).document).toMatchObject({ changed: false });
    // The file may be on another machine by now.
    await world.json('up', ['web', '--publish', '8444']);
    expect(certificates()).toHaveLength(1);
    expect((await world.json('up', ['web', ...flagsOf('renewed')])).document).toMatchObject({
      plan: ['reload HAProxy'],
    });
    expect((await world.json('up', ['web', '--certificate', 'none'])).document).toMatchObject({
      balancer: { certificate: null },
    });
  });

  it('reads files in the encodings of Windows', async () => {
    await world.json('up', ['web', '--publish', '8443', ...flagsOf('shop')]);
    const files = await Promise.all(
      ['cert', 'key'].map(async (name) => {
        const text = await readFile(inside('shop', `${name}.pem`), 'utf8');
        await writeFile(inside(`${name}-utf16.pem`), `\uFEFF${text}`, 'utf16le');
        return inside(`${name}-utf16.pem`);
      }),
    );
    const [cert = '', key = ''] = files;
    expect((await world.json('up', ['web', '--certificate', cert, '--certificate-key', key])).document).toMatchObject({
      changed: false,
    });
  });

  it('never reveals the private key', async () => {
    const outputs = [await world.run('up', ['web', ...flagsOf('shop')]), await world.run('ls', ['--output', 'wide'])];
    const pasted = await readFile(inside('shop', 'key.pem'), 'utf8');
    const wrong = await world.run('up', ['web', '--certificate', pasted]);
    expect(wrong).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('the path of a PEM file') as string,
    });
    const { spec } = world.container();
    const commands = world.engine.calls.map(
      ({ args }) => (args[1] as { readonly command?: unknown } | undefined)?.command,
    );
    for (const text of [
      ...[wrong, ...outputs].map(({ stdout, stderr }) => stdout + stderr),
      JSON.stringify([spec, commands]),
    ])
      expect(text).not.toContain(secret);
  });

  it('warns about an expired certificate, in later runs too', async () => {
    const { cert, key } = makeExpiredCertificate(folder, 'shop.example');
    await writeFile(inside('both.pem'), (await readFile(cert, 'utf8')) + (await readFile(key, 'utf8')));
    const warning = 'certificate expired on 2020-01-02';
    const first = await world.run('up', ['web', '--certificate', inside('both.pem')]);
    expect(first).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(warning) as string });
    expect((await world.run('up', ['web'])).stderr.split(warning)).toHaveLength(2);
    expect((await world.run('ls', [])).stdout).toContain(warning);
  });

  it('changes nothing if the certificate cannot be used', async () => {
    for (const args of [
      ['--certificate', inside('nosuch.pem')],
      ['--certificate', inside('shop', 'cert.pem')],
      ['--certificate', inside('shop', 'cert.pem'), '--certificate-key', inside('renewed', 'key.pem')],
      ['--certificate-key', inside('shop', 'key.pem')],
    ])
      expect((await world.run('up', ['web', ...args])).exitCode, args.join(' ')).toBe(2);
    expect(world.engine.calls.filter(({ method }) => method === 'createContainer')).toHaveLength(1);
  });
});
