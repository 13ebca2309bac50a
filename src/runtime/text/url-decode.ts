/** Decodes URL-encoded znode names, such as those of Dubbo, for people to read. Pure, and usable in a browser. */

/**
 * Returns the decoded name. A name without a `%`, or with an invalid encoding, is returned unchanged. The result may
 * contain slashes and control characters, so it is not a znode name, and has to be escaped like any untrusted text.
 */
export function urlDecodeName(name: string): string {
  if (!name.includes('%')) return name;
  try {
    // Java's URLEncoder writes a space as a plus sign.
    return decodeURIComponent(name.replaceAll('+', ' '));
  } catch {
    return name;
  }
}

/**
 * Decodes the names of a path, and puts each decoded name in brackets. Without them, a decoded slash would look like
 * another level, and the result could be the path of another znode.
 */
export function urlDecodePath(path: string): string {
  const names = path.split('/').map((name) => {
    const decoded = urlDecodeName(name);
    return decoded === name ? name : `[${decoded}]`;
  });
  return names.join('/');
}
