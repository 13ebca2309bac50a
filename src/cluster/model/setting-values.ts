/** Defines the kinds of values that settings have: which values are allowed, and how they are parsed. Pure. */
import { isIP, isIPv4 } from 'node:net';
import { invalidValue } from '../../errors.js';
import { splitLines } from '../../runtime/text/decode-text.js';
import { parseDurationMs, parseWholeNumber } from '../../runtime/text/quantities.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';
import { parseZooSetting } from './custom-settings.js';

export interface ValueKind<T> {
  /** The description of the allowed values, which completes "use ...". */
  readonly allowed: string;
  /** Parses a value, and throws `usage` if it is not valid. */
  readonly parse: (input: string) => T;
  /** Formats a value the way a user would write it. By default it is converted to a string, and null becomes `none`. */
  format?(value: T): string;
}

/** Defines a kind of value. `read` returns undefined for input that is not valid. */
export const defineValueKind = <T>(
  label: string,
  allowed: string,
  read: (input: string) => T | undefined,
): ValueKind<T> => ({
  allowed,
  parse(input) {
    const value = read(input);
    if (value === undefined) throw invalidValue(label, input, allowed);
    return value;
  },
});

export const patternValue = (label: string, allowed: string, pattern: RegExp): ValueKind<string> =>
  defineValueKind(label, allowed, (input) => pattern.exec(input)?.[0]);

export const booleanValue = (label: string): ValueKind<boolean> =>
  defineValueKind(label, 'true or false', parseBoolean);

export const integerValue = (label: string, min: number, max: number): ValueKind<number> => ({
  allowed: `a whole number from ${min} to ${max}`,
  parse: (input) => parseWholeNumber(input, label, min, max),
});

export const TICK_TIME: ValueKind<number> = {
  ...defineValueKind('Tick time', 'a duration from 100ms to 1m', (input) => {
    const milliseconds = parseDurationMs(/^\d+$/.test(input) ? `${input}ms` : input, 'Tick time');
    return milliseconds < 100 || milliseconds > 60_000 ? undefined : milliseconds;
  }),
  format: (value) => `${value}ms`,
};

export const SUBNET: ValueKind<string> = defineValueKind(
  'Subnet',
  'an IPv4 network from /8 to /28 such as 172.30.0.0/24',
  (input) => {
    const [address = '', prefix = '', ...rest] = input.split('/');
    if (!isIPv4(address) || !/^(8|9|1\d|2[0-8])$/.test(prefix) || rest.length > 0) return undefined;
    const numericAddress = address.split('.').reduce((sum, octet) => sum * 256 + Number(octet), 0);
    if (numericAddress % 2 ** (32 - Number(prefix)) === 0) return input;
    throw invalidValue('Subnet', input, `${SUBNET.allowed}, with only zero bits after the prefix`);
  },
);

export const NETWORK: ValueKind<string> = defineValueKind(
  'Network',
  'the name of an existing user-defined network',
  (input) => {
    if (!/^(host|none|bridge|default)$|^container:/.test(input)) return /^[A-Za-z0-9][\w.-]{0,126}$/.exec(input)?.[0];
    throw invalidValue(
      'Network',
      input,
      `${NETWORK.allowed} (members find each other by name, which works only on such a network)`,
    );
  },
);

/** The settings for zoo.cfg, one on each line. */
export const ZOO_SETTINGS: ValueKind<Readonly<Record<string, string>>> = {
  allowed: 'key=value pairs as in zoo.cfg',
  parse: (input) => Object.fromEntries(splitLines(input).filter(Boolean).map(parseZooSetting)),
  format: (value) =>
    Object.entries(value)
      .map(([key, entry]) => `${key}=${entry}`)
      .sort()
      .join(' ') || 'none',
};

/** Defines a sorted list of names, which are separated by commas or line breaks. `none` is the empty list. */
function nameList(label: string, allowed: string, isValid: (name: string) => boolean): ValueKind<readonly string[]> {
  const read = (input: string): string[] | undefined => {
    const names = input
      .toLowerCase()
      .split(/[,\n]/)
      .map((name) => name.trim())
      .filter((name) => name !== '' && name !== 'none');
    return names.every(isValid) ? [...new Set(names)].sort() : undefined;
  };
  return { ...defineValueKind(label, allowed, read), format: (names) => names.join() || 'none' };
}

export const HOST_NAMES = nameList(
  'TLS name',
  'host names or IP addresses, or none',
  (name) => isIP(name) !== 0 || /^(\*\.)?\w[\w.-]{0,252}$/.test(name),
);

const DNS_NAME = /^(?=.{1,253}$)\w([\w-]{0,61}\w)?(\.\w([\w-]{0,61}\w)?)*$/;
/**
 * Matches the names that cannot be an alias: those that are resolved without the engine's DNS server, and the names of
 * members, which must stay unique.
 */
const RESERVED_NAME = /^([\d.]+|localhost|zkd-.+-\d+)$/;

export const ALIASES = nameList(
  'Alias',
  'a DNS name such as zookeeper, without a port; localhost and the names of members are reserved',
  (name) => DNS_NAME.test(name) && !RESERVED_NAME.test(name),
);
