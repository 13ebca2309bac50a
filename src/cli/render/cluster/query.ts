/** Formats the responses of several servers to a four-letter word. */
import type { MemberResponse } from '../../../operations/top/index.js';
import type { Style } from '../../terminal/style.js';

const labelOf = ({ id, address }: MemberResponse): string => (id === null ? address : `member-${id}`);

/**
 * Formats the responses. As in `cluster logs`, each line starts with the server's name, so that lines filtered with
 * `grep` still show their server.
 */
export function renderAnswers(members: readonly MemberResponse[], style: Style): string[] {
  const width = Math.max(...members.map((member) => labelOf(member).length));
  return members.flatMap((member, index) => {
    if (member.answer === null) return [];
    const prefix = style.tint((member.id ?? index + 1) - 1, `${labelOf(member).padEnd(width)} |`);
    const lines = member.answer.trimEnd().split(/\r?\n/);
    return lines.map((line) => `${prefix} ${line}`);
  });
}
