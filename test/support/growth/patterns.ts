/** Finds the regular expressions of the sources, and generates texts that almost match them again and again. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { parseSync, Visitor } from 'rolldown/utils';
import { vi } from 'vitest';
import type { Repetition } from './measure.js';

const SOURCES = fileURLToPath(new URL('../../../src/', import.meta.url));
/** These modules need a browser, or start a program when they are loaded. */
const NOT_IMPORTABLE = /^(ui\/page|helpers)\//;

export const listSourceFiles = (): string[] =>
  readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).filter((file) => /\.tsx?$/.test(file));

/** Returns the literals of a file, and the patterns that it composes when it is loaded. */
export async function findPatterns(file: string): Promise<RegExp[]> {
  const text = readFileSync(SOURCES + file, 'utf8');
  const patterns: RegExp[] = [];
  const visitor = new Visitor({
    Literal: (node) => {
      if ('regex' in node) patterns.push(new RegExp(node.regex.pattern, node.regex.flags));
    },
  });
  // Nearly every literal follows one of these characters, and parsing all files would take seconds.
  if (/(?:[(,=:[!&|?>;{]|return)\s*\/[^/*]/.test(text.replace(/\/\/ .*/g, '')))
    visitor.visit(parseSync(file, text).program);
  if (text.includes('new RegExp(') && !NOT_IMPORTABLE.test(file)) patterns.push(...(await recordComposed(file)));
  return patterns.filter(({ source }) => /[*+]|,\}/.test(source));
}

async function recordComposed(file: string): Promise<RegExp[]> {
  const path = SOURCES + file;
  await import(path);
  const patterns: RegExp[] = [];
  const construct = (Original: RegExpConstructor, [source, flags]: [string, string?]): RegExp => {
    const pattern = new Original(source, flags);
    if (new Error().stack?.includes(SOURCES)) patterns.push(pattern);
    return pattern;
  };
  vi.stubGlobal('RegExp', new Proxy(RegExp, { construct }));
  try {
    // With a query, the module is evaluated again, but its imports are not.
    await import(`${path}?again`);
  } finally {
    vi.unstubAllGlobals();
  }
  return patterns;
}

const ALPHABET = Array.from(' a0A.-_/:=,"\'\\\n\t@[](){}<>#;|$*x1é');
const GROUP_OR_BOUND = /\(\?(?:<\w+>|<?[=!:])|\{\d+,?\d*\}/g;
const ATOM = /\[(?:\\.|[^\]\\])*\]|\\[pP]\{[\w=]+\}|\\u\{?[\da-fA-F]{4,5}\}?|\\x[\da-fA-F]{2}|\\.|[^()|?*+^$]/g;

/** Returns the characters that each literal character or class of a pattern accepts, in the pattern's order. */
function listAtoms({ source, flags }: RegExp): string[][] {
  const atoms = source.replace(GROUP_OR_BOUND, '').match(ATOM) ?? [];
  const charactersOf = (atom: string): string[] => {
    if (atom.length === 1 && atom !== '.') return [atom];
    if (/^\\[\dk]/.test(atom)) return [];
    const pattern = new RegExp(`^${atom}$`, flags.replace(/[gy]/g, ''));
    return [...ALPHABET, atom.slice(-1)].filter((character) => pattern.test(character));
  };
  return atoms.map(charactersOf).filter(({ length }) => length > 0);
}

const ENDS = ['', '\0', '\n!', 'x', ' x', ': x', '=x', '@x'];

/** Generates texts that follow a pattern up to some point, repeat what comes there, and then end unexpectedly. */
export function repetitionsFor(pattern: RegExp): fc.Arbitrary<Repetition> {
  const atoms = listAtoms(pattern);
  return fc.noBias(fc.iterator(fc.noBias(fc.nat()), { minLength: Infinity, noHistory: true })).map((numbers) => {
    const below = (limit: number): number => Number(numbers.next().value) % limit;
    const spell = (from: number, to: number): string => {
      // Some atoms are optional, or belong to another alternative.
      const omitsSome = below(3) === 0;
      const kept = atoms.slice(from, to).filter(() => !omitsSome || below(6) > 0);
      return kept
        .map((characters) => characters[characters.length > 1 ? below(2) * below(characters.length) : 0])
        .join('');
    };
    const at = below(atoms.length || 1);
    const from = [at, at, 0, below(at + 1)][below(4)] ?? 0;
    const start = below(3) === 0 ? '' : spell(0, at);
    return { start, part: spell(from, at + 1 + below(2)) || 'a', end: ENDS[below(ENDS.length)] ?? '' };
  });
}
