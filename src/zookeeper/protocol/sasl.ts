/** The SASL mechanism DIGEST-MD5 (RFC 2831) as ZooKeeper servers implement it. Pure except for a random nonce. */
import { createHash, randomBytes } from 'node:crypto';

/** The digest URI, which is the same for every server regardless of its name. */
const URI = 'zookeeper/zk-sasl-md5';
const NONCE_COUNT = '00000001';

/** The response to a challenge, and the `rspauth` value with which the server shows that it knows the password too. */
export interface SaslResponse {
  readonly response: string;
  readonly proof: string;
}

/** Values that tests can override. By default, the nonce is random. */
interface SaslOverrides {
  readonly nonce?: string;
  readonly uri?: string;
}

/** Computes the response for the credential `user:password`. Returns undefined if the challenge is not DIGEST-MD5. */
export function respondToChallenge(
  challenge: string,
  credential: string,
  { nonce: clientNonce = randomBytes(16).toString('hex'), uri = URI }: SaslOverrides = {},
): SaslResponse | undefined {
  const directives = parseDirectives(challenge);
  const nonce = directives.get('nonce');
  if (nonce === undefined) return undefined;
  const realm = directives.get('realm') ?? '';
  const colon = credential.indexOf(':');
  const user = colon === -1 ? credential : credential.slice(0, colon);
  const password = colon === -1 ? '' : credential.slice(colon + 1);
  // Text that fits into Latin-1 is hashed as Latin-1, even if the server supports UTF-8.
  const bytes = (text: string): Buffer =>
    Buffer.from(text, /^[\0-\xff]*$/.test(text) || !directives.has('charset') ? 'latin1' : 'utf8');
  const secret = md5(bytes(user), ':', bytes(realm), ':', bytes(password)).digest();
  const session = md5(secret, `:${nonce}:${clientNonce}`).digest('hex');
  const hashOf = (method: string): string => {
    const request = md5(`${method}:${uri}`).digest('hex');
    return md5(`${session}:${nonce}:${NONCE_COUNT}:${clientNonce}:auth:${request}`).digest('hex');
  };
  const quoted = (text: string): string => `"${text.replaceAll(/["\\]/g, '\\$&')}"`;
  const response = [
    ...(directives.has('charset') ? ['charset=utf-8'] : []),
    `username=${quoted(user)}`,
    `realm=${quoted(realm)}`,
    `nonce=${quoted(nonce)}`,
    `nc=${NONCE_COUNT}`,
    `cnonce=${quoted(clientNonce)}`,
    `digest-uri=${quoted(uri)}`,
    `response=${hashOf('AUTHENTICATE')}`,
    'qop=auth',
  ].join();
  return { response, proof: `rspauth=${hashOf('')}` };
}

function parseDirectives(challenge: string): ReadonlyMap<string | undefined, string> {
  const matches = challenge.matchAll(/(?<![\w-])([\w-]+)=(?:"((?:[^"\\]|\\.)*)"|([^",]*))/g);
  return new Map(Array.from(matches, ([, name, quoted, plain]) => [name, quoted ?? plain ?? '']));
}

function md5(...parts: readonly (string | Buffer)[]) {
  const hash = createHash('md5');
  for (const part of parts) hash.update(part);
  return hash;
}
