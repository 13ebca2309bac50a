/** Suggests undoing the last change of settings, if a member has crashed since. Pure. */
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import { isVoter, quorumOf, type ReadinessResult, type Remedy } from '../../../servers/health/index.js';
import { SETTINGS, type Settings } from '../../model/settings.js';
import { readPreviousValues, type PreviousValues } from '../../model/undo.js';
import { hasCrashed } from '../problems/container-problems.js';
import type { EnsembleView } from '../view.js';

/** The settings that can cause each of these problems. For a change to any other setting, the usual fix is better. */
const CAUSING_SETTINGS: Partial<Record<Remedy['action'], readonly string[]>> = {
  rebuild: [],
  'free-space': [],
  heap: ['heap', 'java-options'],
  memory: ['heap', 'memory', 'java-options'],
  maxbuffer: ['set jute.maxbuffer', 'java-options'],
};

/** Returns the flags with which a change confirms its outage, unless a quorum is known to survive the change. */
export function consentFlags({ members }: EnsembleView, { evaluations }: ReadinessResult): string[] {
  const voters = members.filter(isVoter).map(({ id }) => id);
  const inSyncVoters = evaluations.filter(({ id, inSync }) => inSync && voters.includes(id));
  return voters.length > 2 && inSyncVoters.length >= quorumOf(voters.length) ? [] : ['--yes'];
}

/** Returns the previous values of the change that may have caused a crash, or undefined if there is no such change. */
export function findSuspectedChange(
  { observed: { record }, members }: EnsembleView,
  { evaluations, dispute }: ReadinessResult,
): PreviousValues | undefined {
  // zkd rejects every change while the members' data differs.
  if (!record || dispute) return undefined;
  for (const member of members.filter(hasCrashed)) {
    const remedy = evaluations.find(({ id }) => id === member.id)?.problem?.remedy;
    const values = readPreviousValues(member.observed?.container.labels ?? {}, record);
    if (remedy && Object.entries(values).some((previous) => mayCause(previous, remedy, record.settings))) return values;
  }
  return undefined;
}

function mayCause([setting, previous]: [string, string | null], { action }: Remedy, { heapBytes }: Settings): boolean {
  if (action === 'heap' && setting === 'heap') return wasHeapLarger(previous ?? '', heapBytes);
  return CAUSING_SETTINGS[action]?.includes(setting) ?? true;
}

function wasHeapLarger(previous: string, heapBytes: number): boolean {
  try {
    return SETTINGS.heapBytes.parse(previous) > heapBytes;
  } catch (error) {
    logIgnoredError('A label with an invalid value is no reason to undo a change', error);
    return false;
  }
}
