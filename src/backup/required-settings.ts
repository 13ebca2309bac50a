/** Finds the settings that servers need so that they do not reject the data or drop part of it. Pure. */
import { valueOfSetting, type ExplicitSettings } from '../cluster/index.js';
import { formatSize } from '../runtime/text/quantities.js';
import type { LoggedChange } from '../zookeeper/files/index.js';
import type { DataVisitor } from './load-data.js';

const BUFFER_LIMIT_KEY = 'jute.maxbuffer';
const TTL_KEY = 'extendedTypesEnabled';
const DEFAULT_BUFFER_LIMIT = 0xfffff;
/** Every release of ZooKeeper accepts this many bytes beyond its limit. */
const BUFFER_MARGIN_BYTES = 1024;

export class DataRequirements implements DataVisitor {
  hasTtl = false;
  largestBytes = 0;

  visit(change: LoggedChange): void {
    if (change.type !== 'created') return;
    this.hasTtl ||= change.kind === 'ttl';
    this.largestBytes = Math.max(this.largestBytes, change.data.length);
  }
}

export interface RequiredSetting {
  readonly key: string;
  readonly value: string;
  /** What requires the setting. It completes the sentence "The data contains ...". */
  readonly reason: string;
}

export function findMissingSettings(
  { hasTtl = false, largestBytes }: { readonly hasTtl?: boolean; readonly largestBytes: number },
  settings: ExplicitSettings,
): RequiredSetting[] {
  const missing: RequiredSetting[] = [];
  if (hasTtl && valueOfSetting(settings, TTL_KEY) !== 'true')
    missing.push({ key: TTL_KEY, value: 'true', reason: 'znodes with a time to live' });
  const bufferLimit = Number(valueOfSetting(settings, BUFFER_LIMIT_KEY) ?? DEFAULT_BUFFER_LIMIT);
  if (largestBytes > bufferLimit + BUFFER_MARGIN_BYTES)
    missing.push({
      key: BUFFER_LIMIT_KEY,
      value: String(2 ** Math.ceil(Math.log2(largestBytes))),
      reason: `a transaction or znode of ${formatSize(largestBytes)}`,
    });
  return missing;
}
