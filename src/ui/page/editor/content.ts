/** Reads the data of a znode as text. */
import type { DataOf } from '../../protocol.js';
import { decode, fromBase64, isLossless, type Encoding } from './encodings.js';

export type ZnodeData = NonNullable<DataOf<'node'>>;
export type Content = NonNullable<ZnodeData['content']>;

/** In base64, more would exceed the server's limit for a request. Only compressed data is usually this large. */
const MAX_EDITABLE_BYTES = 3_000_000;

/** Whether everyone may read a znode. Only its own ACL decides that. */
export const isOpen = ({ acl }: ZnodeData): boolean => acl.some((entry) => /^world:anyone:.*r/.test(entry));

const bytesOf = ({ text, base64 }: Content): Uint8Array =>
  text === null ? fromBase64(base64 ?? '') : new TextEncoder().encode(text);

export const textOf = (content: Content, encoding: Encoding): string =>
  encoding === 'UTF-8' && content.text !== null ? content.text : decode(bytesOf(content), encoding);

/** Whether the data can be converted to text and back without a change. */
export const isTextIn = (content: Content, encoding: Encoding): boolean =>
  encoding === 'UTF-8' ? content.text !== null : isLossless(bytesOf(content), encoding);

/** Returns why the data cannot be edited in this encoding, or undefined if it can. */
export function findEditObstacle(content: Content | null, encoding: Encoding): string | undefined {
  if (!content) return 'The data is hidden. To edit it, start "zkd ui" with --show-secrets.';
  if (bytesOf(content).length > MAX_EDITABLE_BYTES) return 'The data is larger than 3 MB. Use "zkd znode edit".';
  if (isTextIn(content, encoding)) return undefined;
  return `Saving this data as ${encoding} would damage it. If it is text, choose its encoding first.`;
}
