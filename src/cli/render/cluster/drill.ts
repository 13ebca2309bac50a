/** Formats faults, drills and traces. */
import type { DrillResult, FaultResult, ScenarioResult } from '../../../cluster/index.js';
import type { TraceEvent } from '../../../servers/server-log/index.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import { escapeCharacter, escapeLine } from '../../../runtime/text/encode-text.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import type { Style } from '../../terminal/style.js';
import type { TableLayout } from '../../terminal/table.js';
import { renderTable, type Column } from '../common/list.js';
import { pluralize } from '../../../runtime/text/plural.js';
import { cmd } from '../../../runtime/text/suggestion.js';

export function renderFault({ cluster, fault, members, sessions, until }: FaultResult): string {
  if (fault === 'expire') return `${cluster}: expired ${pluralize(sessions.length, 'session')} ${sessions.join(', ')}`;
  const verb = { kill: 'killed', pause: 'paused', isolate: 'isolated' }[fault];
  const untilSuffix = until === null ? '' : ` until ${until}`;
  return `${cluster}: ${verb} ${formatMemberIds(members)}${untilSuffix}`;
}

const formatDuration = (ms: number | null): string => (ms === null ? '-' : formatDurationMs(ms));

const COLUMNS: readonly Column<ScenarioResult>[] = [
  { title: 'MEMBERS', dropOrder: 2, cell: ({ members }) => members.join(', ') },
  {
    title: 'LEADER',
    dropOrder: 4,
    cell: ({ leaderBefore, leaderAfter }) => `${leaderBefore ?? 'none'} -> ${leaderAfter ?? 'none'}`,
  },
  { title: 'OUTAGE', cell: ({ outageMs }) => formatDuration(outageMs) },
  { title: 'IN SYNC AFTER', dropOrder: 5, cell: ({ wholeAfterMs }) => formatDuration(wholeAfterMs) },
  { title: 'ACKNOWLEDGED', dropOrder: 1, cell: ({ acknowledged }) => String(acknowledged) },
  { title: 'UNKNOWN', dropOrder: 3, cell: ({ unknown }) => String(unknown) },
  { title: 'LOST', cell: ({ lost }) => String(lost ?? '?') },
];

/** Formats a cell. A scenario that injected no fault has no measurements, so its cells are dashes. */
const formatCell = (column: Column<ScenarioResult>, result: ScenarioResult): string =>
  result.members.length === 0 ? '-' : column.cell(result);

export function renderDrill({ cluster, passed, scenarios }: DrillResult, layout: TableLayout): string[] {
  const { style } = layout;
  const labels = { passed: style.good('passed'), failed: style.bad('failed'), 'not-run': style.warning('not run') };
  const columns: Column<ScenarioResult>[] = [
    { title: 'SCENARIO', cell: ({ name }) => name },
    ...COLUMNS.map((column) => ({
      ...column,
      cell: (result: ScenarioResult) => formatCell(column, result),
    })),
    { title: 'RESULT', cell: ({ status }) => labels[status] },
  ];
  const writes = scenarios.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
  const outcome = passed ? `${labels.passed}, every member has all ${writes} acknowledged writes` : labels.failed;
  return [
    ...renderTable(scenarios, columns, layout),
    '',
    ...scenarios.flatMap(({ name, causes }) => causes.flatMap((cause) => `${name}: ${cause}`.split('\n'))),
    `${style.strong(cluster)}: ${outcome}`,
  ];
}

function escapeXml(text: string): string {
  const withEntities = text.replace(/[<>&"\n]/g, (character) => `&#${character.charCodeAt(0)};`);
  return escapeLine(withEntities).replace(/[\ufffe\uffff]/g, escapeCharacter);
}

/** Why a drill did not finish. */
interface Unfinished {
  readonly cause: string;
  /** The scenarios without a result. The first one was running. */
  readonly remaining: readonly string[];
}

const testCase = (name: string, tookMs: number, elements: readonly string[]): string[] => [
  `    <testcase classname="zkd.drill" name="${name}" time="${tookMs / 1000}">`,
  ...elements.map((element) => `      ${element}`),
  '    </testcase>',
];

function renderScenarioCase(result: ScenarioResult): string[] {
  const { name, status, causes, warnings, tookMs } = result;
  const message = escapeXml(causes.join('; '));
  const metrics = COLUMNS.map((column) => `${column.title.toLowerCase()}: ${formatCell(column, result)}`);
  const output = [...(status === 'not-run' ? [] : [metrics.join('; ')]), ...warnings.map((text) => `Warning: ${text}`)];
  return testCase(name, tookMs, [
    ...(status === 'failed' ? [`<failure message="${message}">${message}</failure>`] : []),
    ...(status === 'not-run' ? [`<skipped message="${message}"/>`] : []),
    ...(output.length > 0 ? [`<system-out>${escapeXml(output.join('\n'))}</system-out>`] : []),
  ]);
}

function renderUnfinishedCases({ cause, remaining }: Unfinished): string[] {
  const [current = 'clean-up', ...unreached] = remaining;
  const message = escapeXml(`The drill did not finish: ${cause}`);
  return [
    ...testCase(current, 0, [`<error message="${message}">${message}</error>`]),
    ...unreached.flatMap((name) => testCase(name, 0, ['<skipped message="the drill did not reach this scenario"/>'])),
  ];
}

export function renderJunit(
  { cluster, scenarios, tookMs }: Pick<DrillResult, 'cluster' | 'scenarios' | 'tookMs'>,
  unfinished?: Unfinished,
): string {
  const count = (expected: ScenarioResult['status']): number =>
    scenarios.filter(({ status }) => status === expected).length;
  const errors = unfinished ? 1 : 0;
  const unreached = unfinished?.remaining.slice(1).length ?? 0;
  const tests = scenarios.length + errors + unreached;
  const skipped = count('not-run') + unreached;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `  <testsuite name="${String(cmd`zkd cluster drill ${cluster}`)}" tests="${tests}" failures="${count('failed')}" errors="${errors}" skipped="${skipped}" time="${tookMs / 1000}">`,
    ...scenarios.flatMap(renderScenarioCase),
    ...(unfinished ? renderUnfinishedCases(unfinished) : []),
    '  </testsuite>',
    '</testsuites>\n',
  ].join('\n');
}

export const TRACE_HEADER = `${'TIME (UTC)'.padEnd(23)}  ${'AFTER'.padStart(8)}  MEMBER  EVENT`;

export function renderTraceEvent({ time, afterMs, member, kind, text }: TraceEvent, style: Style): string {
  const after = afterMs === null || kind === 'fault' ? '' : `${(afterMs / 1000).toFixed(2)} s`;
  const timestamp = time.slice(0, 23).replace('T', ' ');
  const memberCell = style.tint(member - 1, String(member).padEnd(6));
  return `${timestamp}  ${after.padStart(8)}  ${memberCell}  ${colourEvent(kind, text, style)}`;
}

function colourEvent(kind: TraceEvent['kind'], text: string, style: Style): string {
  if (kind === 'fault') return style.bad(text);
  return kind === 'broadcast' ? style.good(text) : text;
}
