import { describe, expect, it } from 'vitest';
import { respondToChallenge } from '../../../src/zookeeper/protocol/sasl.js';

const CHALLENGE = 'realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",qop="auth",algorithm=md5-sess,charset=utf-8';

describe('a DIGEST-MD5 response', () => {
  it('matches the example in RFC 2831', () => {
    const answer = respondToChallenge(CHALLENGE, 'chris:secret', {
      nonce: 'OA6MHXh6VqTrRk',
      uri: 'imap/elwood.innosoft.com',
    });
    expect(answer?.response).toContain('response=d388dad90d4bbd760a152321f2143af7');
    expect(answer?.proof).toBe('rspauth=ea40f60335c427b5527b84dbabcdfffd');
  });

  it('preserves special characters in the user name, and differs each time', () => {
    const one = respondToChallenge(CHALLENGE, 'a"b\\c:x');
    const two = respondToChallenge(CHALLENGE, 'a"b\\c:x');
    expect(one?.response).toContain('username="a\\"b\\\\c",');
    expect(one?.response).not.toBe(two?.response);
    expect(`${one?.response}`).not.toContain(':x');
  });

  it('is undefined for the challenge of another mechanism', () => {
    expect(respondToChallenge('', 'a:b')).toBeUndefined();
    expect(respondToChallenge('n,,n=user,r=abc', 'a:b')).toBeUndefined();
  });
});
