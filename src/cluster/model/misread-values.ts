/** Finds the values that the server does not read as they are meant, and works out their right spelling. Pure. */
import { KIB } from '../../runtime/bytes.js';
import { readBytes, sumMs } from '../../runtime/text/quantities.js';
import { hasDigitSeparators } from './server-settings.js';
import type { IntegerSyntax, SwitchSyntax, Syntax, Unit } from './setting-syntax.js';

export interface Misreading {
  /** What is wrong, as the rest of a sentence about the setting. It reveals nothing of the value. */
  readonly problem: string;
  /** The values that the server accepts. */
  readonly allowed: string;
  /** The value that the user probably means, in a form that the server accepts. */
  readonly spelling?: string;
}

const ON_WORDS = /^(true|yes|on|y|t|1|enabled?)$/i;
const OFF_WORDS = /^(false|no|off|n|f|0|disabled?|none)$/i;
const DECIMAL_INTEGER = /^[+-]?\d+$/;
const HEXADECIMAL_INTEGER = /^([+-]?)(?:0x|#)([\da-f]+)$/i;
/** A number below 8 is the same in octal. */
const OCTAL_INTEGER = /^[+-]?0+([89]|[1-9]\d+)$/;
const JAVA_DOUBLE = /^([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)[df]?$/i;
const REPLACED = 'has a value that ZooKeeper replaces with its default';

/** Returns how the server misreads a value, or undefined if the value has the effect that it suggests. */
export function findMisreading(syntax: Syntax, value: string): Misreading | undefined {
  switch (syntax.kind) {
    case 'switch':
      return checkSwitch(syntax, value);
    case 'strict-boolean':
      return checkStrictBoolean(value);
    case 'integer':
      return checkInteger(syntax, value);
    case 'fraction':
      return checkFraction(value);
    case 'compression':
      return checkCompression(value);
  }
}

/** Removes quotes and a trailing comment, both of which the server takes for a part of the value. */
const withoutDecoration = (value: string): string => value.replace(/(?<!\s)\s+#.*/, '').replace(/^(["'])(.*)\1$/, '$2');

function guessState(value: string): 'on' | 'off' | undefined {
  const word = withoutDecoration(value);
  // A Java option without a value is meant to turn something on.
  if (value === '' || ON_WORDS.test(word)) return 'on';
  return OFF_WORDS.test(word) ? 'off' : undefined;
}

function checkSwitch(syntax: SwitchSyntax, value: string): Misreading | undefined {
  const word = syntax.ignoresCase ? value.toLowerCase() : value;
  const fallback = syntax.recognized === 'on' ? 'off' : 'on';
  const intended = guessState(value);
  if (word === syntax[syntax.recognized] || intended === fallback) return undefined;
  return {
    problem: `has a value that ZooKeeper reads as ${syntax[fallback]}`,
    allowed: `${syntax.on} or ${syntax.off}`,
    spelling: intended && syntax[intended],
  };
}

function checkStrictBoolean(value: string): Misreading | undefined {
  if (/^(true|false)$/i.test(value)) return undefined;
  const intended = guessState(value);
  return {
    problem: 'has a value that ZooKeeper 3.7 and later reject, and that earlier releases read as false',
    allowed: 'true or false',
    spelling: intended && String(intended === 'on'),
  };
}

function checkInteger(syntax: IntegerSyntax, value: string): Misreading | undefined {
  const problem = findIntegerProblem(syntax, value);
  if (problem === undefined) return undefined;
  const intended = guessInteger(withoutDecoration(value), syntax.unit);
  const isUsable = intended !== undefined && isInRange(intended, syntax);
  return { problem, allowed: describeRange(syntax), spelling: isUsable ? String(intended) : undefined };
}

function findIntegerProblem(syntax: IntegerSyntax, value: string): string | undefined {
  if (syntax.isDecoded && OCTAL_INTEGER.test(value))
    return 'has a leading zero, so ZooKeeper can take it for an octal number';
  const number = syntax.isDecoded ? decodeInteger(value) : readDecimal(value);
  if (number !== undefined && isInRange(number, syntax)) return undefined;
  const isTooSmall = number !== undefined && syntax.minimum !== undefined && number < syntax.minimum;
  if (isTooSmall) return 'is below the minimum, so ZooKeeper uses another value';
  // Some of the settings that are not decoded make the server fail instead.
  return syntax.isDecoded ? REPLACED : 'has a value that ZooKeeper cannot read';
}

const readDecimal = (text: string): bigint | undefined => (DECIMAL_INTEGER.test(text) ? BigInt(text) : undefined);

function decodeInteger(text: string): bigint | undefined {
  const [, sign, digits] = HEXADECIMAL_INTEGER.exec(text) ?? [];
  if (digits === undefined) return readDecimal(text);
  const magnitude = BigInt(`0x${digits}`);
  return sign === '-' ? -magnitude : magnitude;
}

function isInRange(number: bigint, { bits, minimum = -Infinity }: IntegerSyntax): boolean {
  return BigInt.asIntN(bits, number) === number && number >= minimum;
}

function describeRange({ bits, unit, minimum }: IntegerSyntax): string {
  const noun = unit === undefined ? 'a whole number' : `a whole number of ${unit}`;
  if (bits === 64) return noun;
  const start = minimum === undefined ? 'up' : `from ${minimum}`;
  return `${noun} ${start} to ${2 ** 31 - 1}`;
}

function guessInteger(text: string, unit: Unit | undefined): bigint | undefined {
  const plain = decodeInteger(hasDigitSeparators(text) ? text.replaceAll(/[,_]/g, '') : text);
  if (plain !== undefined) return plain;
  // `1.000` may be one or a thousand.
  if (/^\d+(\.\d{3})+$/.test(text)) return undefined;
  const number = Number(text) || convertToUnit(text, unit);
  return number !== 0 && Number.isSafeInteger(number) ? BigInt(number) : undefined;
}

/** Converts text such as `4M` or `30s`. Returns 0 or NaN if it has no suffix that fits the unit. */
function convertToUnit(text: string, unit: Unit | undefined): number {
  if (unit === 'bytes') return readBytes(text);
  if (unit === 'kilobytes') return readBytes(text) / KIB;
  if (unit === 'milliseconds') return sumMs(text);
  if (unit === 'seconds') return sumMs(text) / 1000;
  const [, thousands] = /^(\d+)k$/i.exec(text) ?? [];
  return Number(thousands) * 1000;
}

function checkFraction(value: string): Misreading | undefined {
  const [, number] = JAVA_DOUBLE.exec(value) ?? [];
  if (Number(number) <= 1) return undefined;
  return { problem: REPLACED, allowed: 'a number up to 1, such as 0.33' };
}

function checkCompression(value: string): Misreading | undefined {
  // The default is a snapshot without compression, which the server calls "checked".
  if (/^(gz|snappy|checked|""|)$/i.test(value) || guessState(value) === 'off') return undefined;
  return { problem: REPLACED, allowed: 'gz or snappy' };
}
