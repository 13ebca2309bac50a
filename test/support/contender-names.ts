/** The names that various programs give to their znodes in lock and election queues. */

const GUID = '0a1b2c3d-4e5f-6071-8293-a4b5c6d7e8f';
const HEX = '0a1b2c3d4e5f60718293a4b5c6d7e8f';

/** Formats a sequence number as a server does: Java's `%010d` of a signed 32-bit number. */
export const numbered = (number: number): string =>
  number < 0 ? `-${String(-number).padStart(9, '0')}` : String(number).padStart(10, '0');

/** Returns the name of a contender. `who` is one hex digit that distinguishes two clients. */
type Name = (number: number, who?: string) => string;

export const curator = {
  mutex: (number, who = '0') => `_c_${GUID}${who}-lock-${numbered(number)}`,
  read: (number, who = '0') => `_c_${GUID}${who}-__READ__${numbered(number)}`,
  write: (number, who = '0') => `_c_${GUID}${who}-__WRIT__${numbered(number)}`,
  latch: (number, who = '0') => `_c_${GUID}${who}-latch-${numbered(number)}`,
  lease: (number, who = '0') => `_c_${GUID}${who}-lease-${numbered(number)}`,
} satisfies Record<string, Name>;

export const kazoo = {
  lock: (number, who = '0') => `${HEX}${who}__lock__${numbered(number)}`,
  read: (number, who = '0') => `${HEX}${who}__rlock__${numbered(number)}`,
} satisfies Record<string, Name>;

/** A lease of kazoo's semaphore has no number. */
export const kazooLease = (who: string): string => `${HEX}${who}`;

export const zookeeper = {
  javaLock: (number, who = '0') => `x-7205759403792793${who}-${numbered(number)}`,
  cLock: (number, who = '0') => `x-010000000000abc${who}-${numbered(number)}`,
  election: (number) => `n_${numbered(number)}`,
} satisfies Record<string, Name>;

export const others = {
  go: (number, who = '0') => `_c_${HEX}${who}-lock-${numbered(number)}`,
  solr: (number, who = '0') => `7205759403792793${who}-core_node3-n_${numbered(number)}`,
  mesos: (number) => `json.info_${numbered(number)}`,
  clickhouse: (number) => `leader_election-${numbered(number)}`,
  bookkeeper: (number) => `V_${numbered(number)}`,
  hiveExclusive: (number) => `LOCK-EXCLUSIVE-${numbered(number)}`,
  hiveShared: (number) => `LOCK-SHARED-${numbered(number)}`,
  rubyExclusive: (number) => `ex${numbered(number)}`,
  rubyShared: (number) => `sh${numbered(number)}`,
} satisfies Record<string, Name>;
