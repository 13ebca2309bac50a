/** Reads the pages of the manual, and their sections and code blocks. */
import { readFileSync } from 'node:fs';

const FENCE = /^ *```/;
const HEADING = /^(#+) (.*)/;

/** Returns the section with this heading, including its subsections. Fails if the page has no such heading. */
export function sectionOf(markdown: string, heading: string): string {
  const section: string[] = [];
  let level: number | undefined;
  let isInCode = false;
  for (const line of markdown.split('\n')) {
    if (FENCE.test(line)) isInCode = !isInCode;
    const [, marks, title] = (isInCode ? null : HEADING.exec(line)) ?? [];
    if (level !== undefined && marks !== undefined && marks.length <= level) break;
    if (title === heading) level = marks?.length;
    if (level !== undefined) section.push(line);
  }
  if (level === undefined) throw new Error(`The page has no section "${heading}"`);
  return `${section.join('\n')}\n`;
}

/** Returns a page, or one of its sections. `page` is relative to the root of the project. */
export function readManual(page: string, heading?: string): string {
  const markdown = readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8');
  return heading === undefined ? markdown : sectionOf(markdown, heading);
}

/** Returns all code blocks, without the indent that they have in a list. Each ends with a line break. */
export const parseCodeBlocks = (markdown: string): { language: string; code: string }[] =>
  Array.from(markdown.matchAll(/^( *)```(\w*)\n(.*?)^\1```/gms), ([, indent = '', language = '', code = '']) => ({
    language,
    code: code.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  }));

/** Returns the code of the blocks in this language. Fails if there is none. */
export function codeBlocksOf(markdown: string, language: string): [string, ...string[]] {
  const [first, ...others] = parseCodeBlocks(markdown).filter((block) => block.language === language);
  if (!first) throw new Error(`The text has no code block in ${language}`);
  return [first.code, ...others.map(({ code }) => code)];
}

/** Returns the first code block that contains this text. Fails if there is none. */
export function findCodeBlock(markdown: string, text: string): string {
  const block = parseCodeBlocks(markdown).find(({ code }) => code.includes(text));
  if (!block) throw new Error(`The text has no code block with "${text}"`);
  return block.code;
}
