/** Turns the configuration of an external server into the settings of an ensemble that can hold its data. Pure. */
import {
  CHARSET_PROPERTY,
  DEFAULT_SETTINGS,
  listServerRequirements,
  type AccessRequirement,
  type Settings,
} from '../../../cluster/index.js';
import { GIB, MIB } from '../../../runtime/bytes.js';
import { parseBytes } from '../../../runtime/text/quantities.js';
import { MAX_HEAP_BYTES } from '../../../zookeeper/index.js';

const SWITCH = /^(true|false)$/i;
const NUMBER = /^(\d+|0x[\da-f]+)$/i;
const NAME = /^\w[\w.:+-]*$/;

/** The settings on which the files and ACLs depend, with their valid values. */
const DATA_SETTINGS: Readonly<Record<string, RegExp>> = {
  'jute.maxbuffer': NUMBER,
  'jute.maxbuffer.extrasize': NUMBER,
  extendedTypesEnabled: SWITCH,
  emulate353TTLNodes: SWITCH,
  'digest.enabled': SWITCH,
  'closeSessionTxn.enabled': SWITCH,
  'snapshot.trust.empty': SWITCH,
  'DigestAuthenticationProvider.digestAlg': NAME,
};

/** About the heap that zkServer.sh gives a server by default. */
const USUAL_HEAP_BYTES = GIB;

/** Converts the settings of a running server to those of an ensemble that can load its data. */
export function toEnsembleSettings(configured: ReadonlyMap<string, string>, isStandalone: boolean): Settings {
  const pairs = [...configured].filter(
    ([key, value]) => Object.hasOwn(DATA_SETTINGS, key) && DATA_SETTINGS[key]?.test(value),
  );
  const charset = configured.get(CHARSET_PROPERTY) ?? '';
  return {
    ...DEFAULT_SETTINGS,
    size: isStandalone ? 1 : DEFAULT_SETTINGS.size,
    heapBytes: toHeapBytes(configured.get('heap') ?? ''),
    set: Object.fromEntries(pairs),
    javaOptions: NAME.test(charset) ? `-D${CHARSET_PROPERTY}=${charset}` : null,
  };
}

export const toRequirements = (configured: ReadonlyMap<string, string>): AccessRequirement[] =>
  listServerRequirements({ set: Object.fromEntries(configured), javaOptions: null });

function toHeapBytes(size: string): number {
  if (!/^\d+[kmg]?$/i.test(size)) return USUAL_HEAP_BYTES;
  const bytes = MIB * Math.ceil(parseBytes(size, 'Heap', 0, Infinity) / MIB);
  return Math.min(Math.max(bytes, DEFAULT_SETTINGS.heapBytes), MAX_HEAP_BYTES);
}
