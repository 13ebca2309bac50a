/**
 * Returns a pattern that matches exactly this text, for a command that users read. `RegExp.escape` is unsuitable there,
 * because it writes a leading letter or digit as `\xNN`.
 */
export const escapeRegExp = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
