/** The settings without which servers would refuse data, or drop a part of it. Pure. */
import type { ExplicitSettings } from '../cluster/index.js';
import { formatSize } from '../runtime/text/quantities.js';
import type { LoggedChange } from './formats/changes.js';
import type { DataVisitor } from './load-data.js';

const LIMIT = 'jute.maxbuffer';
const TTL = 'extendedTypesEnabled';
const DEFAULT_LIMIT = 0xfffff;
/** Every release reads so much more than its limit. */
const MARGIN = 1024;

export class DataNeeds implements DataVisitor {
  hasTtl = false;
  largestBytes = 0;

  visit(change: LoggedChange): void {
    if (change.type !== 'created') return;
    this.hasTtl ||= change.kind === 'ttl';
    this.largestBytes = Math.max(this.largestBytes, change.data.length);
  }
}

export interface NeededSetting {
  readonly key: string;
  readonly value: string;
  /** Completes "the data has ...". */
  readonly why: string;
}

export function valueOfSetting({ set, javaOptions }: ExplicitSettings, key: string): string | undefined {
  const isIt = (option: string): boolean => option.replace('-Dzookeeper.', '-D').startsWith(`-D${key}=`);
  return set?.[key] ?? (javaOptions ?? '').split(/\s+/).findLast(isIt)?.split('=')[1];
}

export function missingSettings(
  { hasTtl = false, largestBytes }: { readonly hasTtl?: boolean; readonly largestBytes: number },
  settings: ExplicitSettings,
): NeededSetting[] {
  const needed: NeededSetting[] = [];
  if (hasTtl && valueOfSetting(settings, TTL) !== 'true')
    needed.push({ key: TTL, value: 'true', why: 'znodes with a time to live' });
  if (largestBytes > Number(valueOfSetting(settings, LIMIT) ?? DEFAULT_LIMIT) + MARGIN)
    needed.push({
      key: LIMIT,
      value: String(2 ** Math.ceil(Math.log2(largestBytes))),
      why: `a transaction or znode of ${formatSize(largestBytes)}`,
    });
  return needed;
}
