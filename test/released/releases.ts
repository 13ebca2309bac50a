/** The folders of the releases, oldest first. README.md names their commits. */
export const RELEASES = ['v1', 'v2', 'v3'] as const;
