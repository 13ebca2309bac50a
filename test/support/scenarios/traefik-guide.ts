/** Reads the manual's guide for Traefik. */
import { readFile } from 'node:fs/promises';
import { findCodeBlock, sectionOf } from './manual-section.js';

export async function readTraefikGuide(): Promise<string> {
  const page = await readFile(new URL('../../../docs/registry.md', import.meta.url), 'utf8');
  return sectionOf(page, 'Route host names with Traefik');
}

/** Returns the content of the code block whose first line is a comment with this file name. */
export function findFile(guide: string, name: string): string {
  return findCodeBlock(guide, `# ${name}\n`);
}
