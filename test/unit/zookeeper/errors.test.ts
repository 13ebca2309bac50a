import { describe, expect, it } from 'vitest';
import { codeError, sessionError, timeoutError } from '../../../src/zookeeper/errors.js';

const ASKED = { verb: 'read', path: '/a b' };

describe('errors of a session', () => {
  it('name the node and the problem', () => {
    expect(
      [-101, -110, -103, -111, -102, -112, -4, -6, -114]
        .map((code) => codeError(code, ASKED))
        .map(({ code, message }) => `${code}: ${message}`),
    ).toMatchInlineSnapshot(`
      [
        "not-found: Znode "/a b" does not exist",
        "conflict: Znode "/a b" already exists",
        "conflict: Znode "/a b" does not have the expected version",
        "conflict: Znode "/a b" has children",
        "denied: Cannot read znode "/a b": permission denied by the ACL",
        "zookeeper-unavailable: Cannot read znode "/a b": the session has expired",
        "zookeeper-unavailable: Cannot read znode "/a b": the connection to ZooKeeper was lost",
        "failure: Cannot read znode "/a b": the server does not support this operation",
        "usage: Cannot read znode "/a b": ZooKeeper rejected the ACL",
      ]
    `);
  });

  it('have a message and a suggestion for each code of the servers 3.5 to 3.9, and no bare numbers', () => {
    // KeeperException.Code, without those that mean a wrong argument: commands add their help to these.
    const codes = [
      ...[-1, -2, -3, -4, -5, -6, -7, -12, -13, -14, -100, -101, -102, -103, -108, -110, -111, -112, -113, -115],
      ...[-118, -119, -120, -121, -122, -123, -124, -125, -127],
    ];
    for (const code of codes) {
      const { message, suggestions } = codeError(code, { verb: 'read', path: '/a' });
      expect([code, message]).toEqual([code, expect.not.stringMatching(/\d{2}|unknown|does not know/)]);
      expect([code, suggestions.length]).toEqual([code, 1]);
    }
    expect(codeError(-119, ASKED).message).toContain('the server is read-only');
  });

  it('carry reason and path', () => {
    expect(codeError(-101, ASKED).details).toEqual({ reason: 'no-node', path: '/a b' });
    expect(timeoutError(ASKED, 500)).toMatchObject({
      code: 'zookeeper-unavailable',
      details: { reason: 'timeout', path: '/a b' },
    });
    expect(timeoutError(ASKED, 500).message).toBe('Cannot read znode "/a b": no response within 500 ms');
    expect(codeError(-14, ASKED)).toMatchObject({ code: 'failure', details: { code: -14, path: '/a b' } });
  });

  it('report an unknown outcome, and suggest how to check it', () => {
    const error = sessionError('connection-lost', ASKED, { outcome: 'unknown' });
    expect(error.message).toMatch(/; the change may or may not have been applied$/);
    expect(error.details['outcome']).toBe('unknown');
    expect(error.suggestions).toEqual(['zkd cluster status', "zkd znode stat '/a b'"]);
  });
});
