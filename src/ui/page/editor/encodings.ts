/** Converts between bytes and text. Browsers decode many encodings but encode only UTF-8, so the rest is done here. */

export const ENCODINGS = [
  'UTF-8',
  'Latin-1',
  'Windows-1252',
  'Windows-1251',
  'GBK',
  'Big5',
  'Shift_JIS',
  'EUC-JP',
  'EUC-KR',
  'UTF-16LE',
  'UTF-16BE',
] as const;
export type Encoding = (typeof ENCODINGS)[number];

/** The bytes of a text, or the first character that the encoding does not have. */
export type Encoded = { readonly bytes: Uint8Array } | { readonly missing: string };

const REPLACEMENT_CHARACTER = '\uFFFD';
/** Codes with these first bytes repeat characters that have another, more widely supported code. */
const SECONDARY_LEAD_BYTES: Partial<Record<Encoding, (byte: number) => boolean>> = {
  Shift_JIS: (byte) => byte === 0xed || byte === 0xee,
  Big5: (byte) => byte < 0xa1,
};

const tables = new Map<Encoding, ReadonlyMap<string, readonly number[]>>();

const decodeLatin1 = (bytes: Uint8Array): string => Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');

export const toBase64 = (bytes: Uint8Array): string => btoa(decodeLatin1(bytes));
export const fromBase64 = (base64: string): Uint8Array => Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0));

function createDecoder(encoding: Encoding): (bytes: Uint8Array) => string {
  // Browsers take Latin-1 as another name for Windows-1252.
  if (encoding === 'Latin-1') return decodeLatin1;
  const decoder = new TextDecoder(encoding, { ignoreBOM: true });
  return (bytes) => decoder.decode(bytes);
}

/** Decodes bytes, and keeps a byte order mark. Invalid bytes become U+FFFD. */
export const decode = (bytes: Uint8Array, encoding: Encoding): string => createDecoder(encoding)(bytes);

/** Finds the code of each character by decoding all codes of one and two bytes. */
function createTable(encoding: Encoding): ReadonlyMap<string, readonly number[]> {
  const decodeBytes = createDecoder(encoding);
  const table = new Map<string, readonly number[]>();
  const add = (...code: number[]): boolean => {
    const character = decodeBytes(Uint8Array.from(code));
    const isValid = !character.includes(REPLACEMENT_CHARACTER);
    if (isValid && !table.has(character)) table.set(character, code);
    return isValid;
  };
  for (let lead = 0; lead <= 0xff; lead += 1) {
    if (add(lead) || SECONDARY_LEAD_BYTES[encoding]?.(lead)) continue;
    for (let trail = 0x40; trail <= 0xfe; trail += 1) add(lead, trail);
  }
  return table;
}

function encodeWithTable(text: string, encoding: Encoding): Encoded {
  const table = tables.get(encoding) ?? createTable(encoding);
  tables.set(encoding, table);
  const bytes: number[] = [];
  for (const character of text) {
    const code = table.get(character);
    if (!code) return { missing: character };
    bytes.push(...code);
  }
  return { bytes: Uint8Array.from(bytes) };
}

function encodeUtf16(text: string, isLittleEndian: boolean): Uint8Array {
  const view = new DataView(new ArrayBuffer(text.length * 2));
  for (let index = 0; index < text.length; index += 1)
    view.setUint16(index * 2, text.charCodeAt(index), isLittleEndian);
  return new Uint8Array(view.buffer);
}

export function encode(text: string, encoding: Encoding): Encoded {
  const loneSurrogate = /\p{Surrogate}/u.exec(text)?.[0];
  if (loneSurrogate !== undefined) return { missing: loneSurrogate };
  if (encoding === 'UTF-8') return { bytes: new TextEncoder().encode(text) };
  if (encoding.startsWith('UTF-16')) return { bytes: encodeUtf16(text, encoding === 'UTF-16LE') };
  return encodeWithTable(text, encoding);
}

/** Whether decoding these bytes and encoding the text gives the same bytes, so that an edit damages nothing. */
export function isLossless(bytes: Uint8Array, encoding: Encoding): boolean {
  const encoded = encode(decode(bytes, encoding), encoding);
  if ('missing' in encoded) return false;
  return encoded.bytes.length === bytes.length && encoded.bytes.every((byte, index) => byte === bytes[index]);
}
