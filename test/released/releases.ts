/** The folders of the releases, oldest first. README.md names their commits. */
export const RELEASES = ['v1', 'v2', 'v3', 'v4', 'v5', 'v6', 'v7', 'v8', 'v9', 'v10', 'v11'] as const;
export type Release = (typeof RELEASES)[number];

export const LATEST_RELEASE = RELEASES.at(-1) as Release;

/** Returns this release and all later ones. */
export const releasesSince = (first: Release): readonly Release[] => RELEASES.slice(RELEASES.indexOf(first));
