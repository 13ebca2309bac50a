/** Prepares text from a log for a message. Pure. */
import { redactOutput } from '../../runtime/text/application-secrets.js';
import type { LogEntry } from './entries.js';

const MAX_QUOTE_LENGTH = 300;
/** Clients can write into a server's log, and a control character could change the user's terminal. */
const CONTROL_CHARACTERS = /\p{Cc}/gu;

/** Redacts the secrets in a text, and shortens it. `secrets` are those of the container that has logged it. */
export function quoteLog(text: string, secrets?: readonly string[]): string {
  const redacted = redactOutput(text, secrets).replace(CONTROL_CHARACTERS, ' ');
  return redacted.length > MAX_QUOTE_LENGTH ? `${redacted.slice(0, MAX_QUOTE_LENGTH)}...` : redacted;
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
