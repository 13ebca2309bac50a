/** Describes the likely mistakes in a configuration file. Pure. */
import { formatCount } from '../../../runtime/text/plural.js';
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import type { ConfigurationFile } from './configuration-file.js';

/** The maximum number of warnings to print about one file. More warnings would push the first ones out of view. */
const MAX_WARNINGS = 20;

export function listFileWarnings({ ambiguities, warnings }: ConfigurationFile): Suggestion[] {
  const listed: Suggestion[] = warnings.slice(0, MAX_WARNINGS);
  if (warnings.length > MAX_WARNINGS)
    listed.push(`${formatCount(warnings.length - MAX_WARNINGS, 'more warning')} about this file omitted`);
  for (const line of new Set(ambiguities.map((ambiguity) => ambiguity.line)))
    listed.push(`Line ${line} is read as text: if it is a key, add a space after its colon`);
  return listed;
}
