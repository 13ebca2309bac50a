/** Reads the manual's guide for Traefik. */
import { readFile } from 'node:fs/promises';
import { findCodeBlock } from './manual-section.js';

export const readTraefikGuide = (): Promise<string> =>
  readFile(new URL('../../../docs/traefik.md', import.meta.url), 'utf8');

/** Returns the content of the code block whose first line is a comment with this file name. */
export function findFile(guide: string, name: string): string {
  return findCodeBlock(guide, `# ${name}\n`);
}
