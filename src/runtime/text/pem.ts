/**
 * Returns the blocks of a PEM text whose label ends with `kind`, each with a line break at its end. A truncated block
 * ends where the next one begins, so that its parser reports the damage.
 */
export function findPemBlocks(text: string, kind: 'CERTIFICATE' | 'PRIVATE KEY'): string[] {
  const pattern = new RegExp(`-----BEGIN ([A-Z0-9 ]*${kind})-----.*?(?:-----END \\1-----|(?=-----BEGIN ))`, 'gs');
  return Array.from(text.matchAll(pattern), ([block]) => `${block}\n`);
}
