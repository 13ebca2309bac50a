/** Returns the blocks of a PEM text whose label ends with `kind`, each with a line break at its end. */
export const findPemBlocks = (text: string, kind: 'CERTIFICATE' | 'PRIVATE KEY'): string[] =>
  Array.from(
    text.matchAll(new RegExp(`-----BEGIN ([A-Z0-9 ]*${kind})-----(?:(?!-----BEGIN ).)*?-----END \\1-----`, 'gs')),
    ([block]) => `${block}\n`,
  );
