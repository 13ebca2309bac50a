/** The calls of `config apply` whose results differ between releases. */
import type { StoredKeys } from './config-inputs.js';
import type { Release } from './releases.js';

interface Difference {
  /** The name of the sample in config-inputs.yaml, and whether the call has `--app`. */
  readonly title: string;
  /** The releases whose result differs from that of the latest. */
  readonly releases: readonly Release[];
}

export interface Result {
  readonly exitCode: number;
  readonly keys: StoredKeys;
}

/**
 * An earlier release accepted these calls, and the latest release has another result. The stored keys decide which
 * result applies. This list must not grow.
 */
export const KNOWN_DIFFERENCES: readonly Difference[] = [
  // The keys went to "shop". In v3 they go to "shop,live".
  { title: 'Spring YAML with spring.profiles, with --app', releases: ['v2'] },
  { title: 'Spring YAML with on-profile, with --app', releases: ['v2'] },
  // The key "spring.profiles" was stored. v3 drops it.
  { title: 'Spring YAML with the profile in --app, with --app', releases: ['v2'] },
  // The file was read as YAML. In v3 quotes, comments and brackets are part of the values.
  { title: 'flat YAML named .properties', releases: ['v1', 'v2'] },
  { title: 'flat YAML named .properties, with --app', releases: ['v2'] },
  // The file was stored. v3 rejects it.
  { title: 'YAML map key with a slash, with --app', releases: ['v2'] },
  { title: 'Spring YAML with a profile expression, with --app', releases: ['v2'] },
  { title: 'Spring YAML for a cloud platform, with --app', releases: ['v2'] },
  { title: 'Spring YAML with another profile in --app, with --app', releases: ['v2'] },
  // The empty key was dropped. v4 rejects the file.
  { title: 'properties with an empty parent, with --app', releases: ['v3'] },
];

/** An earlier release stored wrong keys for these calls. The latest release rejects them, whatever is stored. */
export const CORRECTIONS: readonly Difference[] = [
  // The comment was a part of the value.
  { title: 'JSON with a comment', releases: ['v1', 'v2', 'v3'] },
  { title: 'JSON with a comment, with --app', releases: ['v2', 'v3'] },
  // One key overwrote the other.
  { title: 'properties that differ in a slash', releases: ['v3'] },
  { title: 'properties that differ in a slash, with --app', releases: ['v3'] },
];
