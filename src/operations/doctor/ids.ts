/** The names of the checks and of their findings. */
import type { LogFinding } from '../../servers/server-log/index.js';

/** The ids of the checks must not change, because scripts rely on them. */
export type CheckId =
  | 'mounts'
  | 'quorum'
  | 'pods'
  | 'containers'
  | 'log'
  | 'copies'
  | 'one-ensemble'
  | 'settings'
  | 'non-members'
  | 'writes'
  | 'same-data'
  | 'elections'
  | 'catch-up'
  | 'disk'
  | 'persistence'
  | 'memory'
  | 'file-descriptors'
  | 'slow-disk'
  | 'load'
  | 'connections'
  | 'watches'
  | 'session-timeouts'
  | 'expired-sessions'
  | 'ephemerals'
  | 'tree-size'
  | 'large-znodes'
  | 'counters'
  | 'open-access'
  | 'certificates'
  | 'security'
  | 'release'
  | 'monitoring'
  | 'earlier-data'
  | 'applications'
  | 'client-log';

/** A name that is more specific than the id of a check. */
export type FindingKind = LogFinding['kind'] | 'no-response' | 'log-symptom' | 'cpu' | 'host-load' | 'lost-data';

export type FindingName = CheckId | FindingKind;
