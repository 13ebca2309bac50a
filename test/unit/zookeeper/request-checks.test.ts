import { describe, expect, it } from 'vitest';
import { transactionPacket } from '../../../src/zookeeper/protocol/jute.js';
import { checkAcl, checkTtl, transactionSize, toVersionNumber } from '../../../src/zookeeper/session/request-checks.js';
import { OPEN_ACL, parseAcl } from '../../../src/zookeeper/index.js';
import { failureOf } from '../../support/failure-of.js';

const ASKED = { verb: 'create', path: '/a' };

describe('the checks before a request is sent', () => {
  it('reject a time to live that is missing, not allowed, or out of range', async () => {
    expect(() => checkTtl({})).not.toThrow();
    expect(() => checkTtl({ mode: 'ttl', ttlMs: 1 })).not.toThrow();
    expect(() => checkTtl({ mode: 'ttl-sequential', ttlMs: 2 ** 31 - 1 })).not.toThrow();
    for (const options of [
      { mode: 'ttl' },
      { ttlMs: 5 },
      { mode: 'ephemeral', ttlMs: 5 },
      ...[0, -1, 1.5, 2 ** 31, 2 ** 32 + 60_000, NaN].map((ttlMs) => ({ mode: 'ttl', ttlMs }) as const),
    ] as const) {
      expect((await failureOf(() => checkTtl(options))).code).toBe('usage');
    }
  });

  it('reject an invalid version, and let a missing one match any version', async () => {
    expect([toVersionNumber(undefined), toVersionNumber(0), toVersionNumber(7)]).toEqual([-1, 0, 7]);
    for (const version of [-1, 1.5, NaN, 2 ** 31])
      expect((await failureOf(() => toVersionNumber(version))).code).toBe('usage');
  });

  it('reject an ACL that the server would misinterpret', async () => {
    expect(() =>
      checkAcl(ASKED, parseAcl('world:anyone:r,auth::cdrwa'), { hasCredentials: true, isSuperUser: false }),
    ).not.toThrow();
    for (const [acl, hasCredentials] of [
      [[], true],
      [parseAcl('auth::cdrwa'), false],
      [[{ scheme: 'ip', id: 'a\0b', permissions: ['read'] }], true],
      [[{ scheme: '', id: 'a', permissions: ['read'] }], true],
      [[{ scheme: 'ip', id: '::1', permissions: [] }], true],
    ] as const) {
      const failure = await failureOf(() => checkAcl(ASKED, acl, { hasCredentials, isSuperUser: false }));
      expect(failure).toMatchObject({ code: 'usage', details: { reason: 'invalid-acl', path: '/a' } });
    }
  });
});

it.each(['create', 'set', 'delete', 'check'] as const)('the size of many %s steps is known to 100 bytes', (kind) => {
  const steps = Array.from({ length: 500 }, () => ({ kind, path: '/ü', data: Buffer.alloc(7), acl: OPEN_ACL }));
  expect(transactionSize(steps, '') - transactionPacket(1, steps).length).toBe(79);
});
