/** Reads a `.properties` file by the rules of `java.util.Properties`, with Spring's `#---` between documents. Pure. */
import { findEncodingProblem } from './encoding-problems.js';

export interface Assignment {
  readonly line: number;
  readonly name: string;
  readonly value: string;
  /** Set if the key or the value was saved in another encoding. That matters only to a caller that uses the key. */
  readonly encodingProblem?: string;
}

export type ReportProblem = (line: number, problem: string) => void;

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };
const MAX_NAME_LENGTH = 4096;
const NAME_AND_SEPARATOR = /^((?:\\.|[^\\=: \t\f]){0,4096})[ \t\f]*[=:]?[ \t\f]*/s;
/** Lines that Java would mistake for keys: merge markers, code fences, INI sections and comments of other formats. */
const OTHER_SYNTAX = /^(<{7}|={7}|>{7}|```|~~~|\[.*\]\s*$|[;\u00a0\ufeff]|\/\/)/;
/** A non-breaking space, or a full-width colon or equals sign. Java would make them a part of the key. */
const LOOKALIKE_SEPARATOR = /[\u00a0：＝]/;

export function parseProperties(lines: readonly string[], report: ReportProblem): Assignment[][] {
  const documents: Assignment[][] = [[]];
  const trimmedLine = (index: number): string => (lines[index] ?? '').replace(/^[ \t\f]+/, '');
  for (let index = 0; index < lines.length; index += 1) {
    const line = index + 1;
    let text = trimmedLine(index);
    if (/^[#!]---\s*$/.test(lines[index] ?? '') && !trimmedLine(index - 1).startsWith(text.charAt(0)))
      documents.push([]);
    if (/^([#!]|\s*$)/.test(text)) continue;
    // A comment can follow a continued line that is still empty.
    if (text === '\\' && /^[#!\\]/.test(trimmedLine(index + 1))) continue;
    let start = '';
    while (isContinued(text)) {
      start += text.slice(0, -1);
      index += 1;
      text = trimmedLine(index);
    }
    const assignment = parseAssignment(start + text, line, report);
    if (assignment) documents.at(-1)?.push(assignment);
  }
  return documents;
}

/** Parses one logical line. Reports a problem and returns undefined if the line is not an assignment. */
function parseAssignment(text: string, line: number, report: ReportProblem): Assignment | undefined {
  const [head = '', name = ''] = NAME_AND_SEPARATOR.exec(text) ?? [];
  if (OTHER_SYNTAX.test(text) || LOOKALIKE_SEPARATOR.test(name) || name.length >= MAX_NAME_LENGTH) {
    report(line, findEncodingProblem(text) ?? 'this is neither KEY=VALUE nor a comment');
    return undefined;
  }
  if (name.endsWith('[]')) {
    report(line, 'number the elements of this list: KEY[0], KEY[1]');
    return undefined;
  }
  const decode = (escaped: string): string =>
    unescape(escaped, () => report(line, String.raw`\u must be followed by four hex digits; write a backslash as \\`));
  const value = decode(text.slice(head.length));
  return { line, name: decode(name), value, encodingProblem: findEncodingProblem(text) };
}

function isContinued(text: string): boolean {
  let count = 0;
  while (text.at(-1 - count) === '\\') count += 1;
  return count % 2 === 1;
}

/** Decodes the escapes of a key or value. Calls `onInvalid` for each `\u` without four hexadecimal digits. */
export const unescape = (text: string, onInvalid?: () => void): string =>
  text.replace(/\\(u[\da-fA-F]{4}|.)/gs, (_, sequence: string) => {
    if (sequence === 'u') onInvalid?.();
    return sequence.length === 5
      ? String.fromCharCode(parseInt(sequence.slice(1), 16))
      : (ESCAPES[sequence] ?? sequence);
  });
