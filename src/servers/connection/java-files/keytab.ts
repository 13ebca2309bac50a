/** Lists the principals of a keytab, in the format that MIT Kerberos, Heimdal and Active Directory write. Pure. */

const HEADER_BYTES = 2;
const SIZE_BYTES = 4;
/** The type of the name, a timestamp, the version of the key, and its type. */
const BYTES_BEFORE_KEY = 11;

export const isKeytab = (bytes: Buffer): boolean => bytes[0] === 5 && bytes[1] === 2;

/** Returns the principal of an entry. Throws a RangeError if the entry is incomplete. */
function readPrincipal(entry: Buffer): string {
  let offset = 2;
  const readField = (): Buffer => {
    const start = offset + 2;
    offset = start + entry.readUInt16BE(offset);
    if (offset > entry.length) throw new RangeError('The field is longer than its entry');
    return entry.subarray(start, offset);
  };
  const realm = readField().toString();
  const components = Array.from({ length: entry.readUInt16BE(0) }, () => readField().toString());
  offset += BYTES_BEFORE_KEY;
  // The key is only checked to be complete.
  readField();
  return `${components.map((component) => component.replace(/[\\/@]/g, '\\$&')).join('/')}@${realm}`;
}

/** Returns each principal once, or undefined if the keytab is damaged. */
export function listKeytabPrincipals(bytes: Buffer): string[] | undefined {
  const principals = new Set<string>();
  let offset = HEADER_BYTES;
  try {
    // Like the library, this ignores a rest that is too short for a size, such as an added line feed.
    while (offset + SIZE_BYTES <= bytes.length) {
      const size = bytes.readInt32BE(offset);
      if (size === 0) break;
      const start = offset + SIZE_BYTES;
      offset = start + Math.abs(size);
      if (offset > bytes.length) return undefined;
      // A negative size marks the gap that a removed entry has left.
      if (size > 0) principals.add(readPrincipal(bytes.subarray(start, offset)));
    }
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
  return [...principals];
}
