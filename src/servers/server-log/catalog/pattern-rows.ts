/** Turns the patterns into rows of the catalog, so that each fault is described once. Pure. */
import { LOG_PATTERNS } from '../analyze.js';
import type { ExceptionRow, MessageRow } from './row.js';

interface PatternRows {
  readonly messages: readonly MessageRow[];
  readonly exceptions: readonly ExceptionRow[];
}

function listRows(isExternal: boolean): PatternRows {
  const rows = LOG_PATTERNS.flatMap((pattern) =>
    (pattern.templates ?? [])
      .filter((templates) => (templates.isExternal ?? false) === isExternal)
      .map((templates) => ({
        ...templates,
        family: pattern.kind,
        nature: 'cause' as const,
        explanation: pattern.cause({}),
        fix: pattern.fix({}).general,
      })),
  );
  return {
    messages: rows.flatMap(({ messages, ...row }) => (messages ? { ...row, messages } : [])),
    exceptions: rows.flatMap(({ messages, exceptions = [], ...row }) => (messages ? [] : { ...row, exceptions })),
  };
}

export const CURRENT_PATTERN_ROWS = listRows(false);
export const EXTERNAL_PATTERN_ROWS = listRows(true);
