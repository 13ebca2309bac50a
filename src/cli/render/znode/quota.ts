/** Describes quotas. */
import { formatCount } from '../../../runtime/text/plural.js';
import type { Quota, QuotaLimits, QuotaUsage } from '../../../znodes/index.js';
import type { ListView } from '../common/list.js';

export const ENFORCEMENT_NOTE =
  'Quotas have an effect only if the servers run with enforceQuota=true, which is off by default and which they do ' +
  'not report to clients. Then a hard limit rejects writes, and a soft limit only logs a warning.';

const formatNumber = (value: number | null | undefined): string => String(value ?? '-');

export const quotaList: ListView<Quota> = {
  name: ({ path, serverPath }) => path ?? serverPath,
  columns: [
    { title: 'PATH', cell: ({ path, serverPath }) => path ?? `${serverPath} (above the chroot)` },
    { title: 'ZNODES', cell: ({ usage }) => formatNumber(usage?.count) },
    { title: 'SOFT COUNT', cell: ({ limits }) => formatNumber(limits.count) },
    { title: 'HARD COUNT', cell: ({ limits }) => formatNumber(limits.hardCount) },
    { title: 'BYTES', cell: ({ usage }) => formatNumber(usage?.bytes) },
    { title: 'SOFT BYTES', cell: ({ limits }) => formatNumber(limits.bytes) },
    { title: 'HARD BYTES', cell: ({ limits }) => formatNumber(limits.hardBytes) },
  ],
};

interface Limit {
  readonly text: string;
  readonly value: number;
  readonly measure: keyof QuotaUsage;
}

const UNITS = { count: 'znode', bytes: 'byte' } as const;

function listLimits({ count, bytes, hardCount, hardBytes }: QuotaLimits): Limit[] {
  const toLimit = (kind: string, measure: keyof QuotaUsage, value: number | null): Limit[] =>
    value === null ? [] : [{ text: `${kind} limit of ${formatCount(value, UNITS[measure])}`, value, measure }];
  return [
    ...toLimit('soft', 'count', count),
    ...toLimit('hard', 'count', hardCount),
    ...toLimit('soft', 'bytes', bytes),
    ...toLimit('hard', 'bytes', hardBytes),
  ];
}

/** Describes the limits that a znode has after a change, or would have after a dry run. */
export function describeLimits(path: string, limits: QuotaLimits, isDryRun: boolean): string {
  const texts = listLimits(limits).map(({ text }) => `a ${text}`);
  return `${path}: ${isDryRun ? 'would have' : 'has'} ${texts.join(', ') || 'no quota'}`;
}

export function exceededLimitWarnings(limits: QuotaLimits, usage: QuotaUsage | null): string[] {
  if (usage === null) return [];
  return listLimits(limits)
    .filter(({ value, measure }) => usage[measure] > value)
    .map(({ text, measure }) => `The tree already exceeds the ${text}: it has ${usage[measure]}`);
}
