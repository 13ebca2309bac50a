/** The warnings about containers that have no record. */
import { formatCount } from '../../../runtime/text/plural.js';
import type { Unregistered } from '../../../services/registry/index.js';

/** The number of unregistered containers that are named on stderr. */
const MAX_NAMED = 10;

const describeMissingRecord = ({ container, cause }: Unregistered): string =>
  `${container} is not registered: ${cause}`;

export function describeUnregistered(unregistered: readonly Unregistered[]): string[] {
  const named = unregistered.slice(0, MAX_NAMED);
  const warnings = named.map(describeMissingRecord);
  if (unregistered.length > MAX_NAMED)
    warnings.push(`To see all ${unregistered.length} missing instances, run the command with --json`);
  return warnings;
}

/** Describes the containers of all services. The skipped ones share a line, because an engine may have many. */
export function summarizeUnregistered(unregistered: readonly Unregistered[]): string[] {
  const warnings = describeUnregistered(unregistered.filter(({ skipped }) => !skipped));
  const names = new Set(unregistered.filter(({ skipped }) => skipped).map(({ container }) => container));
  if (names.size === 0) return warnings;
  const count = formatCount(names.size, 'container');
  return [...warnings, `Skipped ${count} that the agent's filter excludes. Use --json to see which`];
}
