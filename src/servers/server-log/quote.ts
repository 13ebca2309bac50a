/** Prepares text from a log for a message. Pure. */
import { redactExcerpt, redactOutput } from '../../runtime/text/application-secrets.js';
import type { LogEntry } from './entries.js';
import type { Captures } from './patterns/pattern.js';

const MAX_QUOTE_LENGTH = 300;
/** Clients can write into a server's log, and a control character could change the user's terminal. */
const CONTROL_CHARACTERS = /\p{Cc}/gu;

function toQuote(redacted: string): string {
  const line = redacted.replace(CONTROL_CHARACTERS, ' ');
  return line.length > MAX_QUOTE_LENGTH ? `${line.slice(0, MAX_QUOTE_LENGTH)}...` : line;
}

/** Redacts the secrets in a text, and shortens it. `secrets` are those of the container that has logged it. */
export const quoteLog = (text: string, secrets?: LogEntry['secrets']): string => toQuote(redactOutput(text, secrets));

/** Quotes what a pattern has captured from an entry. A capture may start or end within a secret. */
export function quoteCaptures(captures: Captures, { text, secrets }: LogEntry): Captures {
  const quote = (capture: string): string => toQuote(redactExcerpt(capture, text, secrets));
  return Object.fromEntries(Object.entries(captures).map(([name, capture]) => [name, capture && quote(capture)]));
}

/** Quotes the exception of an entry and its innermost cause, or returns undefined if the entry has no exception. */
export function quoteException({ exceptions, secrets }: LogEntry): string | undefined {
  const [outer] = exceptions;
  const root = exceptions.at(-1);
  if (outer === undefined || root === undefined) return undefined;
  // An exception without a text of its own repeats its cause.
  const distinct = outer.endsWith(root) ? [root] : [outer, root];
  return distinct.map((text) => `"${quoteLog(text, secrets)}"`).join(', caused by ');
}
