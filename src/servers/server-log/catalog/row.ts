/** Defines the rows of the catalog, and the values that several tables share. */
import type { Suggestion } from '../../../runtime/text/suggestion.js';

/**
 * What a message means for the server.
 * - `harmless`: the server is not affected.
 * - `transient`: a healthy server logs it during an election, or while it or a peer starts or stops. It is a symptom
 *   only if the server does not serve again.
 * - `symptom`: something is wrong, but the message does not show why.
 * - `cause`: the message shows what is wrong, so it has a fix.
 */
export type Nature = 'harmless' | 'transient' | 'symptom' | 'cause';

/**
 * A text as in the source of the program that writes it. It matches at the start of a message.
 * - `{}` stands for a value. At the start of a template, it stands for one word.
 * - `...` at the end stands for the rest of a long text.
 * - `{exception}` at the end stands for an exception that is part of the message.
 */
export type Template = string;

export type Meaning = {
  readonly family: string;
  /** The text that completes "member 1: ...". For a harmless message, it says why the message is harmless. */
  readonly explanation: string;
} & (
  | { readonly nature: Exclude<Nature, 'cause'>; readonly fix?: never }
  | { readonly nature: 'cause'; readonly fix: Suggestion }
);

export type MessageRow = Meaning & {
  readonly messages: readonly Template[];
  /**
   * The root exceptions to which the row is restricted. By default, a symptom or a cause may have any exception, and a
   * harmless or transient message must have none.
   */
  readonly exceptions?: readonly (Template | RegExp)[];
  /** The class to which the row is restricted, for a text that several classes log. */
  readonly logger?: string;
};

/**
 * A row for exceptions that mean the same with any message. A template starts with the class, without its package, or
 * with the text of the exception.
 */
export type ExceptionRow = Meaning & { readonly exceptions: readonly Template[] };

/** Stands for a message without an exception, for example in a log that was filtered by level. */
export const NO_EXCEPTION = '';

/** The exceptions of a connection that either side has closed. */
export const CLOSED_CONNECTION: readonly Template[] = [
  'EOFException',
  'Connection reset...',
  '{} failed: Connection reset by peer',
  '{} failed with error(-104)',
  'Broken pipe',
  'Socket closed',
  'Socket is closed',
  'Connection or outbound has closed',
  'Connection or inbound has closed',
  'Connection has closed',
  'An existing connection was forcibly closed...',
  'An established connection was aborted...',
  'Software caused connection abort',
  'ClosedChannelException',
  'StacklessClosedChannelException',
  'AsynchronousCloseException',
  'ClosedByInterruptException',
  'Channel eof',
];

/** Java's own interruptions have no text. ZooKeeper uses the same class, with a text, for its timeouts. */
export const INTERRUPTED: readonly (Template | RegExp)[] = [/^InterruptedException(?:: null|: sleep interrupted)?$/];
