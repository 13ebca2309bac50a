/**
 * Adapts advice to the web UI. The modules write it for a terminal, where a flag without a command belongs to the
 * command that the user has just run.
 */
import { findCommandFacts } from '../cli/command-table/find.js';
import { advice, suggestsCommand, type Advice, type Suggestion } from '../runtime/text/suggestion.js';

/** The flags of `zkd ui` that advice mentions, in addition to those that select the target. */
const OTHER_UI_FLAGS = ['admin-url', 'session-timeout', 'timeout'];
const FLAG = /(?<![\w/-])--[a-z][a-z-]*/g;
const QUOTED_TEXT = /"[^"]*"/g;
const QUOTED_COMMAND = /"(zkd|znode) /;

const isCommand = (part: Advice['parts'][number]): boolean => typeof part !== 'string' && !part[0]?.startsWith('-');

/** Lists the flags of a suggestion that does not say which command takes them. */
function listBareFlags(suggestion: Suggestion): string[] {
  const text = String(suggestion);
  const hasCommand = typeof suggestion !== 'string' && suggestion.parts.some(isCommand);
  if (hasCommand || QUOTED_COMMAND.test(text)) return [];
  return text.replaceAll(QUOTED_TEXT, '').match(FLAG) ?? [];
}

function isUiFlag(flag: string): boolean {
  const targetFlags = findCommandFacts(['ui'])?.flags ?? [];
  return [...targetFlags, ...OTHER_UI_FLAGS].some((name) => flag === `--${name}`);
}

/** Says where the flags of `zkd ui` belong, and leaves out those that none of the suggested commands has. */
export function adaptSuggestions(suggestions: readonly Suggestion[]): Suggestion[] {
  const isInCommand = (flag: string): boolean =>
    suggestions.some((other) => listBareFlags(other).length === 0 && suggestsCommand(other, flag));
  return suggestions.flatMap((suggestion) => {
    const flags = listBareFlags(suggestion);
    if (flags.length > 0 && flags.every(isUiFlag)) return advice`${suggestion} (when you start "zkd ui")`;
    return flags.every(isInCommand) ? suggestion : [];
  });
}

/** Marks the one flag that only the doctor has. Its fixes also have flags of other programs, so none is left out. */
export function adaptDoctorFix(fix: Suggestion): Suggestion {
  return listBareFlags(fix).includes('--log') ? advice`${fix} (a flag of "zkd doctor")` : fix;
}
