import { describe, expect, it } from 'vitest';
import { respondToChallenge } from '../../../src/zookeeper/protocol/sasl.js';

const CHALLENGE = 'realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",qop="auth",algorithm=md5-sess,charset=utf-8';

describe('an answer by DIGEST-MD5', () => {
  it('is that of the example in RFC 2831', () => {
    const answer = respondToChallenge(CHALLENGE, 'chris:secret', {
      nonce: 'OA6MHXh6VqTrRk',
      uri: 'imap/elwood.innosoft.com',
    });
    expect(answer?.response).toContain('response=d388dad90d4bbd760a152321f2143af7');
    expect(answer?.proof).toBe('rspauth=ea40f60335c427b5527b84dbabcdfffd');
  });

  it('keeps what a name has in it, and is another one each time', () => {
    const one = respondToChallenge(CHALLENGE, 'a"b\\c:x');
    const two = respondToChallenge(CHALLENGE, 'a"b\\c:x');
    expect(one?.response).toContain('username="a\\"b\\\\c",');
    expect(one?.response).not.toBe(two?.response);
    expect(`${one?.response}`).not.toContain(':x');
  });

  it('is none to a challenge of something else', () => {
    expect(respondToChallenge('', 'a:b')).toBeUndefined();
    expect(respondToChallenge('n,,n=user,r=abc', 'a:b')).toBeUndefined();
  });
});
