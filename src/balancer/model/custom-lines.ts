/** Lines that a user adds to HAProxy's configuration. Pure. */
import { ZkdError } from '../../errors.js';

export const SECTIONS = ['global', 'defaults', 'frontend', 'backend'] as const;
type Section = (typeof SECTIONS)[number];

export interface CustomLine {
  readonly section: Section;
  /** Its number in the user's file, for messages. */
  readonly number: number;
  readonly text: string;
}

/** What begins another section would take the lines of zkd that follow. */
const OTHER_SECTIONS =
  /^(acme|cache|crt-store|fcgi-app|healthcheck|http-errors|listen|log-forward|log-profile|mailers|peers|program|resolvers|ring|traces|userlist)$/;

/** HAProxy's check accepts these, but with them it ends, or zkd loses control of it. */
const PROCESS_DIRECTIVES = /^(chroot|daemon|gid|group|master-worker|nbproc|pidfile|uid|user) |^stats socket$/;

/**
 * Parses the user's file: lines of HAProxy's own configuration, below the names of their sections. Only HAProxy knows
 * what they mean, so it checks them.
 */
export function parseCustomLines(file: string): CustomLine[] {
  const lines: CustomLine[] = [];
  let section: Section | undefined;
  for (const [index, line] of file.split(/\r?\n/).entries()) {
    const text = line.trim();
    if (text === '' || text.startsWith('#')) continue;
    const lineError = (reason: string): ZkdError =>
      new ZkdError('usage', `${describeLine(index + 1)}: ${reason}`, { details: { line: index + 1 } });
    const [keyword = '', argument = '#'] = text.split(/\s+/);
    const sectionStart = SECTIONS.find((name) => name === keyword);
    if (sectionStart) {
      if (!argument.startsWith('#')) throw lineError(`write "${keyword}" without a name: a balancer has only one`);
      section = sectionStart;
    } else if (section === undefined || OTHER_SECTIONS.test(keyword)) {
      throw lineError(
        'only lines for "global", "defaults", "frontend" and "backend" can be added, each below that word',
      );
    } else if (section === 'global' && PROCESS_DIRECTIVES.test(`${keyword} ${argument}`)) {
      throw lineError(`remove "${keyword}": zkd itself sets how HAProxy runs in its container`);
    } else if (/^server(-template)?$/.test(keyword) && /^s\d*$/.test(argument)) {
      throw lineError(`zkd itself has servers with the name "${argument}"`);
    } else {
      lines.push({ section, number: index + 1, text });
    }
  }
  return lines;
}

const describeLine = (line: number): string => `Line ${line} of the file for --haproxy-config`;

/** Formats the lines of a section. A comment before each says where it comes from. */
export const formatCustomLines = (lines: readonly CustomLine[], section: Section): string[] =>
  lines.flatMap((line) => (line.section === section ? [`# line ${line.number}`, `  ${line.text}`] : []));

/** How HAProxy names a line of its configuration: `parsing [/zkd/haproxy.cfg:12] : `. */
const LINE_REFERENCE = /\[\S*haproxy\.cfg\S*:(\d+)\][ :]*/;

/** Returns the error for the user if HAProxy complains about one of these lines; undefined for any other complaint. */
export function findCustomLineError(output: string, configuration: string): ZkdError | undefined {
  const lines = configuration.split('\n');
  const customLineNumber = (index: number): string | undefined => /^# line (\d+)$/.exec(lines[index - 1] ?? '')?.[1];
  for (const alert of output.split('\n').filter((line) => line.includes('ALERT'))) {
    const reference = LINE_REFERENCE.exec(alert);
    // Some complaints only quote what they are about, at their end: `unable to find required use_backend: 'x'`.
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
