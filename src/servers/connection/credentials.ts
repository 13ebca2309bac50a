/** Reads the credentials of sessions. */
import { ZkdError } from '../../errors.js';
import { readFileAtMost } from '../../runtime/streams/read-at-most.js';
import { decodeLines, splitLines } from '../../runtime/text/decode-text.js';
import type { SessionOptions } from '../../zookeeper/index.js';

export type Credentials = NonNullable<SessionOptions['auth']>;

/**
 * Parses credentials, one `scheme:credential` per line. Ignores empty lines, lines that start with `#`, and spaces
 * around a line. Errors never contain the credentials.
 */
export function parseCredentials(text: string, source: string): Credentials {
  const lines = splitLines(text).map((line, index) => ({ line: line.trim(), number: index + 1 }));
  return lines
    .filter(({ line }) => line !== '' && !line.startsWith('#'))
    .map(({ line, number: lineNumber }) => {
      const match = /^([a-z][\w-]*):(.+)$/i.exec(line);
      if (!match)
        throw new ZkdError(
          'usage',
          `${source}, line ${lineNumber}: the credential is not valid: use scheme:credential, such as digest:user:password`,
        );
      return { scheme: match[1] ?? '', credential: match[2] ?? '' };
    });
}

/** Reads credentials from a file; rejects with `usage` if it is unreadable. */
export async function readCredentials(path: string): Promise<Credentials> {
  const bytes = await readFileAtMost(path, { label: 'The credentials', maxKilobytes: 64 });
  const source = `File ${JSON.stringify(path)}`;
  return parseCredentials(decodeLines(bytes, source).join('\n'), source);
}
