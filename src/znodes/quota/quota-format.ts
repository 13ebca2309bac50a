/** The text in which ZooKeeper stores the limits and the usage of a quota (its class `StatsTrack`). Pure. */
import { ZkdError } from '../../errors.js';

/** The limits of a quota. A limit that is not set is null. */
export interface QuotaLimits {
  readonly count: number | null;
  readonly bytes: number | null;
  readonly hardCount: number | null;
  readonly hardBytes: number | null;
}

export type LimitName = keyof QuotaLimits;

/** The stored numbers by key. They stay text, so that 64-bit numbers and unknown keys are written back unchanged. */
export type QuotaFields = ReadonlyMap<string, string>;

const KEYS: Readonly<Record<LimitName, string>> = {
  count: 'count',
  bytes: 'bytes',
  hardCount: 'countHardLimit',
  hardBytes: 'byteHardLimit',
};
export const LIMIT_NAMES = Object.keys(KEYS) as readonly LimitName[];

const NOT_SET = '-1';

/** The fields of a new quota, as zkCli.sh writes them. */
export const NO_LIMITS: QuotaFields = new Map(Object.values(KEYS).map((key) => [key, NOT_SET]));

/** Parses the data of the znode at `path`. Throws if the servers could not parse it either. */
export function parseQuotaFields(data: Buffer, path: string): QuotaFields {
  const fields = new Map<string, string>();
  const pairs = data.toString().split(/[,;]+/);
  for (const pair of pairs.filter((text) => text !== '')) {
    const [key = '', value = ''] = pair.split('=');
    if (!/^[+-]?\d+$/.test(value)) throw invalidQuotaError(path);
    fields.set(key, value);
  }
  return fields;
}

function invalidQuotaError(path: string): ZkdError {
  return new ZkdError('failure', `Znode "${path}" does not contain a valid quota`, {
    details: { reason: 'invalid-quota', path },
    suggestions: ['Remove this quota with "znode quota rm", and set it again'],
  });
}

export function formatQuotaFields(fields: QuotaFields): Buffer {
  const softLimits = `count=${fields.get(KEYS.count) ?? NOT_SET},bytes=${fields.get(KEYS.bytes) ?? NOT_SET}`;
  const otherKeys = [...fields.keys()].filter((key) => key !== KEYS.count && key !== KEYS.bytes).sort();
  const others = otherKeys.map((key) => `;${key}=${fields.get(key) ?? NOT_SET}`).join('');
  // Servers before 3.7 stop reading at the additional "=".
  return Buffer.from(others === '' ? softLimits : `${softLimits}=${others}`);
}

export function limitsOf(fields: QuotaFields): QuotaLimits {
  const read = (name: LimitName): number | null => {
    const value = Number(fields.get(KEYS[name]) ?? NOT_SET);
    return value < 0 ? null : value;
  };
  return { count: read('count'), bytes: read('bytes'), hardCount: read('hardCount'), hardBytes: read('hardBytes') };
}

/** Limits to change: a number sets a limit, null removes it, and undefined keeps it. */
export type LimitChanges = { readonly [Name in LimitName]?: number | null };

export function withLimits(fields: QuotaFields, changes: LimitChanges): QuotaFields {
  const changed = new Map(fields);
  for (const name of LIMIT_NAMES) {
    const value = changes[name];
    if (value !== undefined) changed.set(KEYS[name], String(value ?? NOT_SET));
  }
  return changed;
}
