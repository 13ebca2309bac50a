/** Formats log lines as text and as JSON documents. */
import type { MemberLine } from '../../servers/log-streams/index.js';
import { formatJson } from '../../runtime/text/encode-text.js';
import type { Style } from '../terminal/style.js';

export interface LineOptions {
  readonly style: Style;
  readonly timestamps: boolean;
}

/** Formats log lines for people: the member, the time if requested, and the text. */
export const renderLines = (lines: readonly MemberLine[], { style, timestamps }: LineOptions): string[] =>
  lines.map(
    ({ member, time, line }) =>
      `${style.tint(member - 1, `member-${member} |`)} ${timestamps ? `${time} ` : ''}${line}`,
  );

/** Formats each log line as a JSON document on one line. */
export const lineDocuments = (lines: readonly MemberLine[]): string[] =>
  lines.map(({ time, member, server, stream, line }) => formatJson({ time, member, server, stream, line }));
