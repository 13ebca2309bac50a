/** Reads the manual's guide for Traefik. */
import { readFile } from 'node:fs/promises';

export const readTraefikGuide = (): Promise<string> =>
  readFile(new URL('../../../docs/registry.md', import.meta.url), 'utf8');

/** Returns the content of the code block whose first line is a comment with this file name. */
export function findFile(guide: string, name: string): string {
  const start = guide.indexOf(`# ${name}\n`);
  if (start === -1) throw new Error(`The guide has no file ${name}`);
  return guide.slice(start, guide.indexOf('```', start));
}
