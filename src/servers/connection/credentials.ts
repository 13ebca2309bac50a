/** Reads the credentials of sessions. */
import { ZkdError } from '../../errors.js';
import { readFileAtMost } from '../../runtime/streams/read-at-most.js';
import { decodeText, splitLines } from '../../runtime/text/decode-text.js';
import { checkEncoding } from '../../runtime/text/encoding-problems.js';
import { kerberosCredential, type Credential } from '../../zookeeper/index.js';
import type { LoginFileOptions } from './java-files/read-login.js';

export type Credentials = readonly Credential[];

interface Line {
  readonly text: string;
  readonly number: number;
}

const CREDENTIAL = /^([a-z][\w-]*):(.+)$/i;
const KERBEROS = /^kerberos(?::(.*))?$/i;
/** The keys of Solr's file, which a colon may follow as well. */
const SOLR_KEY = /^zkDigest/;

/** Returns the lines without the spaces around them, except for empty lines and those that start with `#`. */
function listLines(text: string): Line[] {
  const lines = splitLines(text).map((line, index) => ({ text: line.trim(), number: index + 1 }));
  return lines.filter((line) => line.text !== '' && !line.text.startsWith('#'));
}

function parseLine({ text, number: lineNumber }: Line, source: string): Credential {
  const invalid = (advice: string): ZkdError =>
    new ZkdError('usage', `${source}, line ${lineNumber}: the credential is not valid: ${advice}`);
  const kerberos = KERBEROS.exec(text);
  if (kerberos) {
    const principal = kerberos[1]?.trim() || undefined;
    if (principal?.includes(':')) throw invalid('Kerberos takes no password here. Run kinit, and use only "kerberos"');
    return kerberosCredential({ principal });
  }
  const match = CREDENTIAL.exec(text);
  if (!match) throw invalid('use scheme:credential, such as digest:user:password');
  return { scheme: match[1] ?? '', credential: match[2] ?? '' };
}

/**
 * Parses credentials, one `scheme:credential` or `kerberos` per line. Ignores empty lines, lines that start with `#`,
 * and spaces around a line. Errors never contain the credentials.
 */
export function parseCredentials(text: string, source: string): Credentials {
  const credentials = listLines(text).map((line) => parseLine(line, source));
  const logins = credentials.filter(({ scheme, kerberos }) => scheme === 'sasl' || kerberos);
  if (logins.length > 1 && logins.some(({ kerberos }) => kerberos))
    throw new ZkdError('usage', `${source} has Kerberos and another SASL login, but a session can have only one`);
  return credentials;
}

const isOwnFormat = (text: string): boolean =>
  listLines(text).every(
    (line) => (CREDENTIAL.test(line.text) || KERBEROS.test(line.text)) && !SOLR_KEY.test(line.text),
  );

/**
 * Reads credentials from a file in zkd's own format, a JAAS file, a keytab or Solr's file. Rejects with `usage` if it
 * is unreadable or has none.
 */
export async function readCredentials(path: string, options: LoginFileOptions): Promise<Credentials> {
  const bytes = await readFileAtMost(path, { label: 'The credentials', maxKilobytes: 64 });
  const text = decodeText(bytes);
  if (!isOwnFormat(text)) {
    const { readJavaLogin } = await import('./java-files/read-login.js');
    const credentials = await readJavaLogin(bytes, path, options);
    if (credentials) return credentials;
  }
  for (const line of listLines(text)) checkEncoding(line.text, path, line.number);
  const credentials = parseCredentials(text, `File ${JSON.stringify(path)}`);
  // /dev/null is the way to turn off the credentials of a remote or a variable.
  if (credentials.length === 0 && path !== '/dev/null') {
    throw new ZkdError('usage', `The credentials file ${JSON.stringify(path)} is empty or has only comments`, {
      suggestions: [
        'To connect without credentials, omit the file. /dev/null turns off those of a remote or a variable',
      ],
    });
  }
  return credentials;
}
