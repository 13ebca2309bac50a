/** The rows for flags and exit codes, which several pages of the help have. Pure. */
import { EXIT_CODES, type ExitCodeName } from '../../exit-codes.js';
import type { FlagHelp } from './catalogue.js';
import type { Row } from './page.js';

/** Returns the rows of flags. Their long names are aligned, whether or not a flag has a short name. */
export function flagRows(flags: readonly FlagHelp[], { showsVariables }: { readonly showsVariables: boolean }): Row[] {
  const hasShortName = ({ label }: FlagHelp): boolean => !label.startsWith('--');
  const padding = flags.some(hasShortName) ? '    ' : '';
  return flags.map((flag) => [
    hasShortName(flag) ? flag.label : padding + flag.label,
    showsVariables && flag.variable !== undefined ? `${flag.summary} [$${flag.variable}]` : flag.summary,
  ]);
}

/** Returns the rows of the exit codes that pass the filter. */
export function exitCodeRows(isShown: (name: ExitCodeName) => boolean = () => true): Row[] {
  const names = (Object.keys(EXIT_CODES) as ExitCodeName[]).filter(isShown);
  return names.map((name) => [`${EXIT_CODES[name].number} ${name}`, EXIT_CODES[name].meaning]);
}
