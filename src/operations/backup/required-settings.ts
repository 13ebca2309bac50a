/** Finds the settings that servers need so that they do not reject the data or drop part of it. Pure. */
import { ApplicationCensus } from '../../applications/index.js';
import { isSwitchedOn, valueOfSetting, type ExplicitSettings } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import { compareVersions } from '../../runtime/text/versions.js';
import { formatSize } from '../../runtime/text/quantities.js';
import type { LoggedChange } from '../../zookeeper/files/index.js';
import type { DataVisitor, LoadedState } from '../data/index.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { TreeSize } from './tree-size.js';

const BUFFER_LIMIT_KEY = 'jute.maxbuffer';
const DEFAULT_BUFFER_LIMIT = 0xfffff;
/** Every release of ZooKeeper reads records that exceed its limit by this many bytes. */
const MIN_EXTRA_BYTES = 1024;
/** Since this release, the extra size is a setting, whose default is the limit itself. */
const EXTRA_SIZE_RELEASE = '3.5.7';

export class DataRequirements implements DataVisitor {
  hasTtl = false;
  hasNonAsciiNames = false;
  largestZnodeBytes = 0;
  /** The znodes in which zkd keeps its own state. */
  readonly ownPaths = new Set<string>();
  readonly census = new ApplicationCensus();
  readonly size = new TreeSize();

  visit(change: LoggedChange): void {
    this.size.visit(change);
    this.hasNonAsciiNames ||= /[^ -~]/.test(change.path);
    this.census.visit(change);
    if ('data' in change) this.largestZnodeBytes = Math.max(this.largestZnodeBytes, change.data.length);
    if (change.type === 'created') this.hasTtl ||= change.kind === 'ttl';
    if (change.type === 'created' && change.path.startsWith('/zkd/')) this.ownPaths.add(change.path);
    if (change.type === 'deleted') this.ownPaths.delete(change.path);
  }
}

interface DataFacts {
  /** The size of the largest transaction. */
  readonly largestBytes: number;
  readonly largestZnodeBytes?: number;
  readonly hasTtl?: boolean;
  readonly hasLegacyTtl?: boolean;
}

export interface RequiredSetting {
  readonly key: string;
  readonly value: string;
  /** What requires the setting. It completes the sentence "The data contains ...". */
  readonly reason: string;
  /** Set if servers load the data without the setting, but would not let clients write it again. */
  readonly isOptional?: boolean;
}

export interface TargetServers {
  readonly settings: ExplicitSettings;
  /** The settings that the user has passed. */
  readonly explicit: ExplicitSettings;
  /** The release of ZooKeeper, or null if it is unknown. */
  readonly version: string | null;
}

/** Returns the settings that the servers still need. Throws `refused` if the user has explicitly set other values. */
export function requireSettings(
  { visitor, largestBytes, hasLegacyTtl }: LoadedState<DataRequirements>,
  { settings, explicit, version }: TargetServers,
): RequiredSetting[] {
  const { hasTtl, largestZnodeBytes } = visitor;
  const missing = findMissingSettings({ hasTtl, hasLegacyTtl, largestBytes, largestZnodeBytes }, settings, version);
  const isExplicit = ({ key }: RequiredSetting): boolean => valueOfSetting(explicit, key) !== undefined;
  const required = missing.filter((setting) => !(setting.isOptional && isExplicit(setting)));
  const conflict = required.find(isExplicit);
  if (!conflict) return required;
  const { key, value, reason } = conflict;
  throw new ZkdError('refused', `The data contains ${reason}, and requires a different value for ${key}`, {
    suggestions: [cmd`--set ${key}=${value}`],
    details: { setting: `${key}=${value}` },
  });
}

/** Returns the settings that the data needs. `version` is the release of the servers, or null if it is unknown. */
export function findMissingSettings(
  facts: DataFacts,
  settings: ExplicitSettings,
  version: string | null,
): RequiredSetting[] {
  const switches = [
    ...(facts.hasTtl ? [{ key: 'extendedTypesEnabled', reason: 'znodes with a time to live' }] : []),
    ...(facts.hasLegacyTtl ? [{ key: 'emulate353TTLNodes', reason: 'a time to live in the format of 3.5.3' }] : []),
  ];
  const missing = switches.filter(({ key }) => !isSwitchedOn(settings, key));
  return [...missing.map((entry) => ({ ...entry, value: 'true' })), ...findBufferLimit(facts, settings, version)];
}

function findBufferLimit(
  { largestBytes, largestZnodeBytes = 0 }: DataFacts,
  settings: ExplicitSettings,
  version: string | null,
): RequiredSetting[] {
  const limit = numberOf(settings, BUFFER_LIMIT_KEY) ?? DEFAULT_BUFFER_LIMIT;
  const hasPatchNumber = version?.split('.').length === 3;
  const hasFixedExtraSize = hasPatchNumber && compareVersions(version, EXTRA_SIZE_RELEASE) < 0;
  const extraBytes = hasFixedExtraSize ? 0 : (numberOf(settings, `${BUFFER_LIMIT_KEY}.extrasize`) ?? limit);
  const bytes = Math.max(largestBytes, largestZnodeBytes);
  const isReadable = bytes <= limit + Math.max(extraBytes, MIN_EXTRA_BYTES);
  if (isReadable && largestZnodeBytes <= limit) return [];
  const value = String(2 ** Math.ceil(Math.log2(bytes)));
  const reason = `a transaction or znode of ${formatSize(bytes)}`;
  return [{ key: BUFFER_LIMIT_KEY, value, reason, isOptional: isReadable }];
}

/** Returns undefined for a value that is not a number, because Java then uses the default. */
function numberOf(settings: ExplicitSettings, key: string): number | undefined {
  const value = Number(valueOfSetting(settings, key) || undefined);
  return Number.isInteger(value) ? value : undefined;
}
