/** Prepares the error output of a program, such as kubectl or ssh, for a message of zkd. Pure. */
import { linesOf } from './lines.js';
import { Redactor } from './redact.js';

const MAX_SUMMARY_LENGTH = 1200;
/** The frame of a banner, and notices of ssh that never explain a failure. */
const NOISE = /^[^\p{L}\p{N}]+$|^Warning: Permanently added|^Pseudo-terminal/u;
/** These words of kubectl look like the name of a secret, but the cause of a failed login follows them. */
const AFTER_LOGIN_PREFIX = /(?<=getting credentials:)/;

/** Adds a chunk to the output that is kept. It drops only whole lines, because half a line may be half a secret. */
export function appendOutput(kept: string, chunk: string, maxLength: number): string {
  const output = kept + chunk;
  if (output.length <= maxLength) return output;
  const end = output.slice(-maxLength);
  return end.slice(end.trimEnd().indexOf('\n') + 1);
}

/**
 * Returns the output on one line, without repetitions and secrets, or undefined if it is empty. The last line alone is
 * not enough, because a login program prints its instruction before the program that has started it gives up.
 */
export function summarizeErrorOutput(output: string): string | undefined {
  const lines = linesOf(output).filter((line) => !NOISE.test(line));
  const distinct = [...new Set(lines.toReversed())].toReversed().map(redact);
  if (distinct.length === 0) return undefined;
  const summary = distinct.reduce((text, line) => `${text}${/[.:,;!?]$/.test(text) ? '' : ';'} ${line}`);
  if (summary.length <= MAX_SUMMARY_LENGTH) return summary;
  return `${summary.slice(0, MAX_SUMMARY_LENGTH / 2)} ... ${summary.slice(-MAX_SUMMARY_LENGTH / 2)}`;
}

function redact(line: string): string {
  const redactor = new Redactor([]);
  const parts = line.split(AFTER_LOGIN_PREFIX);
  return parts.map((part) => redactor.text(part)).join('');
}
