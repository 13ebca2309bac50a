/**
 * The format of data exchanged with the script in HAProxy's container: named texts, each after a line with its name and
 * its length in bytes. Because of the length, no text can be mistaken for the next header. Pure.
 */

export const formatSections = (texts: Readonly<Record<string, string>>): string =>
  Object.entries(texts)
    .map(([name, text]) => `== ${name} ${Buffer.byteLength(text)}\n${text}`)
    .join('');

/** Parses sections into a map from name to text. Stops at the first line that is not a section header. */
export function parseSections(bytes: Buffer): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  for (let offset = 0; offset < bytes.length;) {
    const start = bytes.indexOf('\n', offset) + 1;
    const [, name, length] = /^== (\S+) (\d+)\n$/.exec(bytes.toString('latin1', offset, start)) ?? [];
    if (name === undefined) break;
    offset = start + Number(length);
    texts.set(name, bytes.toString('utf8', start, offset));
  }
  return texts;
}
