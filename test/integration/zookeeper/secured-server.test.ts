// @module-tag openssl
// @module-tag linux
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { beforeAll, describe, expect, it } from 'vitest';
import { compareVersions } from '../../../src/runtime/text/versions.js';
import {
  sendFourLetterWord,
  openSession,
  parseConnectString,
  type AclEntry,
  type SessionOptions,
} from '../../../src/zookeeper/index.js';
import { makeCertificates, makeExpiredCertificate } from '../../support/certificates.js';
import { failureOf } from '../../support/failure-of.js';
import { startSecuredServer, type SecuredServer } from '../../support/machines/secured-server.js';
import { useEnsembles } from '../../support/scenario.js';
import { openServerProxy } from './proxy.js';

const ensembles = useEnsembles();
let server: SecuredServer;
let fipsServer: SecuredServer;
beforeAll(async () => {
  [server, fipsServer] = await Promise.all([
    startSecuredServer(ensembles),
    startSecuredServer(ensembles, { isFipsMode: true }),
  ]);
});

/** On a busy machine Java takes seconds for the first connections with TLS. */
const LONG_TIMEOUT = { timeoutMs: 20_000 };

const open = async (options: Partial<SessionOptions>) => {
  const session = await openSession({ servers: [server.secure], ...LONG_TIMEOUT, ...options });
  ensembles.defer(() => session.close());
  return session;
};
const problemOf = async (options: Partial<SessionOptions>): Promise<readonly [unknown, string]> => {
  const error = await failureOf(openSession({ servers: [server.secure], ...LONG_TIMEOUT, ...options }));
  const [first] = error.details['servers'] as { problem: string }[];
  return [first?.problem, error.message];
};

describe('a server that requires TLS and a client certificate', () => {
  it('supports reads, writes and watches, and resumes the session after a connection loss', async () => {
    const proxy = await openServerProxy([server.secure]);
    ensembles.defer(() => proxy.close());
    const session = await open({ servers: [{ ...proxy.address, host: 'localhost' }], tls: server.tls });
    const path = await session.create('/tls-', Buffer.alloc(900_000, 'zkd'), { mode: 'ephemeral-sequential' });
    const { node, watch } = await session.watchNode(path);
    expect(node?.data.length).toBe(900_000);
    proxy.drop();
    await session.set(path, Buffer.from('x'));
    expect((await session.get(path)).stat.ephemeralOwner).toBe(session.id);
    expect([await watch.next(), await watch.next(), await watch.next()]).toEqual([
      'disconnected',
      'connected',
      'fired',
    ]);
  });

  it('reports each kind of TLS mismatch together with its fix', async () => {
    const { ca } = server.tls;
    const folder = mkdtempSync(join(tmpdir(), 'zkd-other-'));
    ensembles.defer(async () => rmSync(folder, { recursive: true, force: true }));
    const stranger = makeCertificates(folder, ['localhost']).ca as Buffer;
    expect(
      await Promise.all([
        problemOf({}),
        problemOf({ tls: { ca } }),
        problemOf({ tls: { ...server.tls, ca: stranger } }),
        problemOf({ tls: { ...server.tls, serverName: 'elsewhere' } }),
        problemOf({ tls: server.tls, servers: [server.plain] }),
      ]),
    ).toEqual([
      ['tls-only', expect.stringContaining('requires TLS')],
      ['tls-failed', expect.stringContaining('use --tls-cert and --tls-key')],
      ['tls-failed', expect.stringContaining('a CA that is not in --tls-ca')],
      ['tls-failed', expect.stringContaining('a certificate for a different name: ')],
      ['no-tls', expect.stringContaining('does not use TLS on this port')],
    ]);
  });

  it('is rejected if its certificate has expired', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'zkd-expired-'));
    ensembles.defer(async () => rmSync(folder, { recursive: true, force: true }));
    const { cert, key } = makeExpiredCertificate(folder, 'localhost');
    const expired = createTlsServer({ cert: readFileSync(cert), key: readFileSync(key) }).on(
      'tlsClientError',
      () => undefined,
    );
    expired.listen(0, '127.0.0.1');
    await once(expired, 'listening');
    ensembles.defer(async () => void expired.close());
    const { port } = expired.address() as AddressInfo;
    const [problem, message] = await problemOf({
      servers: [{ host: 'localhost', port }],
      tls: { ca: readFileSync(cert) },
    });
    expect([problem, message]).toEqual(['tls-failed', expect.stringContaining('has an expired certificate')]);
  });

  it('times out if it does not respond', async () => {
    const silent = createServer().listen(0, '127.0.0.1');
    await once(silent, 'listening');
    ensembles.defer(async () => void silent.close());
    const { port } = silent.address() as AddressInfo;
    const startedAt = performance.now();
    expect((await problemOf({ servers: [{ host: '127.0.0.1', port }], tls: server.tls, timeoutMs: 1000 }))[0]).toBe(
      'silent',
    );
    expect(performance.now() - startedAt).toBeLessThan(4000);
  });
});

describe('a server that authenticates with SASL', () => {
  const onlyAlice: AclEntry[] = [
    { scheme: 'sasl', id: 'alice', permissions: ['read', 'write', 'create', 'delete', 'admin'] },
  ];
  const alice = [{ scheme: 'sasl', credential: 'alice:wonder' }];

  it('accepts the correct password, also after a connection loss', async () => {
    const proxy = await openServerProxy([server.plain]);
    ensembles.defer(() => proxy.close());
    const session = await open({ servers: [proxy.address], auth: alice });
    await session.create('/alice', Buffer.from('hers'), { acl: onlyAlice, mode: 'ephemeral' });
    for (let round = 0; round < 3; round++) {
      proxy.drop();
      // This request is made before the new connection has authenticated.
      expect((await session.get('/alice')).data.toString()).toBe('hers');
    }
    const other = await open({ servers: [server.plain] });
    expect((await failureOf(other.get('/alice'))).details['reason']).toBe('no-auth');
  });

  it('lets a session log in again to release its ephemeral node', async () => {
    const proxy = await openServerProxy([server.plain]);
    ensembles.defer(() => proxy.close());
    const session = await open({
      servers: [proxy.address],
      auth: alice,
      superviseRelease: async (release) => expect(await release(new AbortController().signal)).toBe(true),
    });
    await session.create('/released', Buffer.alloc(0), { mode: 'ephemeral' });
    proxy.drop();
    await session.close();
    expect(await (await open({ servers: [server.plain] })).exists('/released')).toBeNull();
  });

  it('rejects a wrong password, which appears in no message', async () => {
    const auth = [{ scheme: 'sasl', credential: 'alice:guess-of-mine' }];
    const error = await failureOf(openSession({ servers: [server.plain], auth, ...LONG_TIMEOUT }));
    expect(error).toMatchObject({ code: 'denied', details: { reason: 'auth-failed', scheme: 'sasl' } });
    expect(error.message).toBe('ZooKeeper rejected the credentials for the scheme "sasl"');
    expect(`${error.message}${JSON.stringify(error.details)}`).not.toContain('guess-of-mine');
  });

  it('names FIPS mode from 3.9.6 on, where it rejects the right password; older releases accept it', async () => {
    const status = await sendFourLetterWord(fipsServer.plain, 'srvr', LONG_TIMEOUT);
    const opening = open({ servers: [fipsServer.plain], auth: alice });
    if (compareVersions(status, '3.9.6') < 0) {
      await expect(opening).resolves.toBeDefined();
      return;
    }
    const error = await failureOf(opening);
    expect(error).toMatchObject({ code: 'denied', details: { reason: 'auth-failed', scheme: 'sasl' } });
    expect(error.message).toContain('without checking the password, because it accepts only Kerberos or runs in FIPS');
    expect(error.suggestions).toEqual([
      expect.stringContaining('ZKD_AUTH=kerberos'),
      expect.stringContaining('set fips-mode=false'),
    ]);
  });

  it('is distinguished from a server without a SASL configuration', async () => {
    const { cluster } = await ensembles.share();
    const error = await failureOf(open({ servers: parseConnectString(cluster.connect).servers, auth: alice }));
    expect(error.message).toContain('did not ask for the SASL password, because it has no SASL configuration');
  });
});
