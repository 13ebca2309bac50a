/** Reads from a server's log how far the server has got on its way to serving clients. Pure. */
import { showsServing } from './server-state.js';
import { LOAD_END_LINE, LOAD_START_LINE, SCRIPT_START_LINE, SERVER_START_LINE } from './startup.js';

export type StartPhase = 'launching' | 'loading' | 'joining' | 'syncing';

const PHASE_LINES: readonly (readonly [StartPhase, RegExp])[] = [
  ['launching', SCRIPT_START_LINE],
  ['launching', SERVER_START_LINE],
  ['loading', LOAD_START_LINE],
  ['joining', LOAD_END_LINE],
  ['syncing', /Getting a (?:diff|snapshot) from/],
];
/** Matches the line with which a server gives up and returns to the election. */
const GIVE_UP_LINE = /PeerState set to LOOKING/;

/** Returns the phase in which the log ends, and the line that began it. Returns undefined if the start is over. */
export function findStartPhase<Line extends { readonly line: string }>(
  lines: readonly Line[],
): { readonly phase: StartPhase; readonly since: Line } | undefined {
  for (const since of lines.toReversed()) {
    const text = since.line;
    if (showsServing({ text }) || GIVE_UP_LINE.test(text)) return undefined;
    const [phase] = PHASE_LINES.find(([, pattern]) => pattern.test(text)) ?? [];
    if (phase) return { phase, since };
  }
  return undefined;
}
