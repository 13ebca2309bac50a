/** Reads a `.properties` file by the rules of `java.util.Properties`, with Spring's `#---` between documents. Pure. */
import type { Assignment, ReportProblem } from './configuration-file.js';

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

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
    for (let part = text; isContinued(part); text = text.slice(0, -1) + part) part = trimmedLine((index += 1));
    const [head = '', name = ''] = /^((?:\\.|[^\\=: \t\f]){0,4096})[ \t\f]*[=:]?[ \t\f]*/s.exec(text) ?? [];
    // Java would take these for keys.
    if (
      /^(<{7}|={7}|>{7}|```|~~~|\[.*\]\s*$|[;\u00a0\ufeff]|\/\/)/.test(text) ||
      /[\u00a0：＝]/.test(name) ||
      name.length >= 4096
    )
      report(line, 'this is neither KEY=VALUE nor a comment');
    else if (name.endsWith('[]')) report(line, 'number the elements of this list: KEY[0], KEY[1]');
    else {
      const decode = (escaped: string): string =>
        unescape(escaped, () => report(line, String.raw`\u needs four hex digits; a backslash is \\`));
      documents.at(-1)?.push({ line, name: decode(name), value: decode(text.slice(head.length)) });
    }
  }
  return documents;
}

function isContinued(text: string): boolean {
  let count = 0;
  while (text.at(-1 - count) === '\\') count += 1;
  return count % 2 === 1;
}

const unescape = (text: string, onInvalid: () => void): string =>
  text.replace(/\\(u[\da-fA-F]{4}|.)/gs, (_, sequence: string) => {
    if (sequence === 'u') onInvalid();
    return sequence.length === 5
      ? String.fromCharCode(parseInt(sequence.slice(1), 16))
      : (ESCAPES[sequence] ?? sequence);
  });
