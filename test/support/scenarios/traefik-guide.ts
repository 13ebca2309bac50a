/** Reads the manual's guide for Traefik. */
import { findCodeBlock, readManual } from './manual-section.js';

export const readTraefikGuide = (): string => readManual('docs/services.md', 'Route host names with Traefik');

/** Returns the content of the code block whose first line is a comment with this file name. */
export function findFile(guide: string, name: string): string {
  return findCodeBlock(guide, `# ${name}\n`);
}
