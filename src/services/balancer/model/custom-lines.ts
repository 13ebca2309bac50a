/** Parses and formats the custom lines that a user adds to HAProxy's configuration. Pure. */
import { ZkdError } from '../../../errors.js';
import { findEncodingProblem } from '../../../runtime/text/encoding-problems.js';

export const SECTIONS = ['global', 'defaults', 'frontend', 'backend'] as const;
type Section = (typeof SECTIONS)[number];

export interface CustomLine {
  readonly section: Section;
  /** The line number in the user's file, for messages. */
  readonly number: number;
  readonly text: string;
}

/**
 * Keywords that start a section that is not in `SECTIONS`. They are rejected, because the lines that zkd writes after
 * the custom lines would end up in that section.
 */
const OTHER_SECTIONS =
  /^(acme|cache|crt-store|fcgi-app|healthcheck|http-errors|listen|log-forward|log-profile|mailers|peers|program|resolvers|ring|traces|userlist)$/;

/** Directives that pass HAProxy's configuration check, but make HAProxy exit or make zkd lose control of it. */
const PROCESS_DIRECTIVES = /^(chroot|daemon|gid|group|master-worker|nbproc|pidfile|uid|user) |^stats socket$/;

/**
 * Parses the user's file, which has lines of HAProxy configuration below section names. The lines themselves are
 * validated later by HAProxy, because only HAProxy knows what they mean.
 */
export function parseCustomLines(file: string): CustomLine[] {
  const lines: CustomLine[] = [];
  let section: Section | undefined;
  for (const [index, line] of file.split(/\r?\n/).entries()) {
    const text = line.trim();
    if (text === '' || text.startsWith('#')) continue;
    const lineError = (reason: string): ZkdError =>
      new ZkdError('usage', `${describeLine(index + 1)}: ${reason}`, { details: { line: index + 1 } });
    const encodingProblem = findEncodingProblem(text.replace(/\s#.*/s, ''));
    if (encodingProblem) throw lineError(encodingProblem);
    const [keyword = '', argument = '#'] = text.split(/\s+/);
    const sectionStart = SECTIONS.find((name) => name === keyword);
    if (sectionStart) {
      if (!argument.startsWith('#'))
        throw lineError(`write "${keyword}" without a name, because a balancer has only one such section`);
      section = sectionStart;
    } else if (section === undefined || OTHER_SECTIONS.test(keyword)) {
      throw lineError('lines can be added only below the section names "global", "defaults", "frontend" and "backend"');
    } else if (section === 'global' && PROCESS_DIRECTIVES.test(`${keyword} ${argument}`)) {
      throw lineError(`remove "${keyword}", because zkd controls how HAProxy runs in its container`);
    } else if (/^server(-template)?$/.test(keyword) && /^s\d*$/.test(argument)) {
      throw lineError(`the server name "${argument}" is reserved for zkd`);
    } else {
      lines.push({ section, number: index + 1, text });
    }
  }
  return lines;
}

const describeLine = (line: number): string => `Line ${line} of the --haproxy-config file`;

/** Formats the custom lines of a section. Each one is preceded by a comment with its number in the user's file. */
export const formatCustomLines = (lines: readonly CustomLine[], section: Section): string[] =>
  lines.flatMap((line) => (line.section === section ? [`# line ${line.number}`, `  ${line.text}`] : []));

/** Matches HAProxy's reference to a line of its configuration, as in `parsing [/zkd/haproxy.cfg:12] : `. */
const LINE_REFERENCE = /\[(?=[^\s[]*haproxy\.cfg)[^\s[]*:(\d+)\][ :]*/;

/** Returns a `usage` error if HAProxy's output has an alert about a custom line, and undefined otherwise. */
export function findCustomLineError(output: string, configuration: string): ZkdError | undefined {
  const lines = configuration.split('\n');
  const customLineNumber = (index: number): string | undefined => /^# line (\d+)$/.exec(lines[index - 1] ?? '')?.[1];
  for (const alert of output.split('\n').filter((line) => line.includes('ALERT'))) {
    const reference = LINE_REFERENCE.exec(alert);
    // Some alerts have no line number and only end with a quotation: `unable to find required use_backend: 'x'`.
    const quoted = /'([^']+)'[^']*$/.exec(alert)?.[1] ?? '\n';
    const index = reference
      ? Number(reference[1]) - 1
      : lines.findIndex((line, lineIndex) => customLineNumber(lineIndex) && line.includes(quoted));
    const line = customLineNumber(index);
    if (line === undefined) continue;
    const reasonStart = reference ? reference.index + reference[0].length : alert.indexOf('config : ');
    const reason = alert.slice(reasonStart).replace('config : ', '');
    return new ZkdError('usage', `${describeLine(Number(line))}: ${reason.trim()}`, {
      details: { reason: 'refused', line: Number(line) },
    });
  }
  return undefined;
}

export function isCustomLineList(value: unknown): value is readonly CustomLine[] {
  return (
    Array.isArray(value) &&
    (value as (Partial<CustomLine> | null)[]).every(
      (line) =>
        typeof line?.text === 'string' &&
        typeof line.number === 'number' &&
        SECTIONS.some((name) => name === line.section),
    )
  );
}
