/** A balancer that serves TLS: from its first certificate to a renewed one. */
// @module-tag bridge
// @module-tag gcc
// @module-tag openssl
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import { get } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { beforeAll, expect, it } from 'vitest';
import { useBalancedServices } from '../../support/scenarios/balanced-services.js';
import { bridgeAddress } from '../../support/machines/bridge-address.js';
import { makeCertificates } from '../../support/certificates.js';
import { freePort } from '../../support/free-port.js';
import { startLoad } from '../../support/clients/keep-alive-load.js';
import { docker, succeed } from '../../support/scenario.js';

const here = useBalancedServices();
let folder: string;
let trusted: Buffer[];
const flagsOf = (name: string): string[] => [
  ...['--certificate', join(folder, name, 'cert.pem')],
  ...['--certificate-key', join(folder, name, 'key.pem')],
];
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-lb-tls-'));
  here.ensembles.defer(() => rm(folder, { recursive: true }));
  for (const name of ['first', 'renewed']) makeCertificates(join(folder, name), ['127.0.0.1']);
  trusted = await Promise.all(['first', 'renewed'].map((name) => readFile(join(folder, name, 'cert.pem'))));
});

/** Sends a request on a new connection, and returns which certificate the balancer presents. */
async function fetchCertificate(port: number, headers = {}): Promise<'first' | 'renewed'> {
  const sent = get({ host: '127.0.0.1', port, ca: trusted, agent: false, headers });
  const [response] = (await once(sent, 'response')) as [NodeJS.ReadableStream & { readonly socket: TLSSocket }];
  const { raw } = response.socket.getPeerCertificate();
  response.resume();
  const inPem = (pem: Buffer | undefined): boolean =>
    pem?.toString().replaceAll('\n', '').includes(raw.toString('base64')) === true;
  return inPem(trusted[0]) ? 'first' : 'renewed';
}

it('a renewed certificate replaces the first one without a failed request, and later commands keep it', async () => {
  await here.serve('secure', 2);
  const name = here.balancerName();
  const port = await freePort();
  const other = await freePort();
  const { balancer } = await here.up('secure', name, '--publish', String(port), ...flagsOf('first'));
  expect(balancer).toMatchObject({ up: 2, certificate: { names: ['127.0.0.1'] } });
  const load = startLoad(port, trusted);
  await load.round();
  expect(await fetchCertificate(port)).toBe('first');
  expect(await here.up('secure', name, ...flagsOf('renewed'))).toMatchObject({ plan: ['reload HAProxy'] });
  await load.round();
  expect(await fetchCertificate(port)).toBe('renewed');
  // These commands are not passed the certificate.
  expect(await succeed(['lb', 'sync', name], here.only)).toMatchObject({ balancers: [{ changed: false }] });
  expect(await here.up('secure', name)).toMatchObject({ changed: false });
  expect((await load.stop()).failures).toEqual([]);
  await here.up('secure', name, '--publish', String(other));
  expect(await fetchCertificate(other)).toBe('renewed');

  const files = await docker('exec', name, 'sh', '-c', 'cd /zkd; stat -c "%a %U %n" certificate-*');
  expect(files).toMatch(/^600 haproxy certificate-\w+\.pem$/);
  const [, line = ''] = (await readFile(join(folder, 'renewed', 'key.pem'), 'utf8')).split('\n');
  const isInside = await docker('exec', name, 'sh', '-c', 'cat /zkd/certificate-*');
  expect(isInside).toContain(line);
  for (const command of [['inspect'], ['logs'], ['top']]) expect(await docker(...command, name)).not.toContain(line);
});

it('servers get the scheme https, and with --mode tcp the decrypted stream', async () => {
  const seen: IncomingHttpHeaders[] = [];
  const server = createServer(({ headers }, response) => {
    seen.push(headers);
    response.end();
  }).listen(0, bridgeAddress());
  here.ensembles.defer(async () => void server.close());
  await once(server, 'listening');
  const { port: serverPort } = server.address() as AddressInfo;
  await here.register('scheme', { id: 'a'.repeat(64), name: 'scheme-1', address: bridgeAddress() }, 1, serverPort);
  const name = here.balancerName();
  const port = await freePort();
  await here.up('scheme', name, '--publish', String(port), ...flagsOf('first'));
  await fetchCertificate(port, { 'x-forwarded-proto': 'http' });
  await here.up('scheme', name, '--mode', 'tcp');
  await fetchCertificate(port, { 'x-forwarded-proto': 'untouched' });
  expect(seen.map((headers) => headers['x-forwarded-proto'])).toEqual(['https', 'untouched']);
  await here.up('scheme', name, '--certificate', 'none');
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(200);
  expect(await docker('exec', name, 'ls', '/zkd')).not.toContain('certificate');
});
