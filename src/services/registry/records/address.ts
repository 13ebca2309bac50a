/**
 * Validates the addresses and ports in service records. Anybody may write records, and other programs use these values
 * without checking them. Pure.
 */
import { isIP } from 'node:net';

/** Host names as resolvers and container engines accept them. Excludes options, paths, URLs and line breaks. */
const HOST_NAME = /^[a-z0-9_][a-z0-9_.-]{0,252}$/i;

/**
 * Matches forms such as `127.1` and `0x7f000001`, which some programs read as IP addresses and others as host names.
 */
const NUMBERS_ONLY = /^(\d+|0x[\da-f]*)(\.(\d+|0x[\da-f]*))*\.?$/i;

/** Whether the text is exactly an IP address or a host name. */
export const isAddress = (text: string): boolean =>
  isIP(text) !== 0 || (HOST_NAME.test(text) && !NUMBERS_ONLY.test(text));

/**
 * Returns the port as a number, or undefined if it is invalid. Accepts a string too, because some programs copy the
 * port from an environment variable without converting it.
 */
export function asPort(value: unknown): number | undefined {
  const port = typeof value === 'string' && /^\d{1,5}$/.test(value) ? Number(value) : value;
  return typeof port === 'number' && Number.isInteger(port) && port > 0 && port < 65_536 ? port : undefined;
}
