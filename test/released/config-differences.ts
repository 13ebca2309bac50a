/**
 * The calls of `config apply` that an earlier release accepted, and for which the latest release has another result.
 * Each one breaks a script, so this list should only get shorter.
 */
import type { Release } from './releases.js';

interface Difference {
  /** The name of the sample in config-inputs.yaml, and whether the call has `--app`. */
  readonly title: string;
  /** The releases whose result differs from that of the latest. */
  readonly releases: readonly Release[];
}

export const KNOWN_DIFFERENCES: readonly Difference[] = [
  // The keys went to "shop". Now they go to "shop,live".
  { title: 'Spring YAML with spring.profiles, with --app', releases: ['v2'] },
  { title: 'Spring YAML with on-profile, with --app', releases: ['v2'] },
  // The key "spring.profiles" was stored. Now it is dropped.
  { title: 'Spring YAML with the profile in --app, with --app', releases: ['v2'] },
  // The file was read as YAML. Now quotes, comments and brackets are part of the values.
  { title: 'flat YAML named .properties', releases: ['v1', 'v2'] },
  { title: 'flat YAML named .properties, with --app', releases: ['v2'] },
  // The file was stored. Now it is rejected.
  { title: 'YAML map key with a slash, with --app', releases: ['v2'] },
  { title: 'Spring YAML with a profile expression, with --app', releases: ['v2'] },
  { title: 'Spring YAML for a cloud platform, with --app', releases: ['v2'] },
  { title: 'Spring YAML with another profile in --app, with --app', releases: ['v2'] },
  { title: 'YAML named .env that contains an assignment', releases: ['v1', 'v2'] },
  { title: 'YAML named .env that contains an assignment, with --app', releases: ['v2'] },
];
