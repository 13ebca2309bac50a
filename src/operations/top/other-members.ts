/** Reports whether the ensemble has members that were not passed to `--connect`. Pure. */
import type { Measurement } from './measure.js';
import { pluralize } from '../../runtime/text/plural.js';

const PASS_ALL_SERVERS = 'Pass all servers to --connect.';
const MEMBER_MODES = ['leader', 'follower', 'observer', 'read-only'];

const modeOf = ({ sample }: Measurement): string | undefined => sample?.metrics.text('server_state');

export function noteOtherMembers(measurements: readonly Measurement[]): string[] {
  // If zkd manages the ensemble, all of its members are measured.
  if (measurements.some(({ target }) => target.found === undefined)) return [];
  const listed = new Set(measurements.flatMap(({ target }) => [...(target.found?.members?.keys() ?? [])]));
  const ids = measurements.map(({ target }) => target.id);
  const others = [...listed].filter((id) => !ids.includes(id)).sort((a, b) => a - b);
  if (others.length > 0 && !ids.includes(null)) {
    const names = `${pluralize(others.length, 'member')} ${others.join(', ')}`;
    return [`Sessions and reads on ${names} are not shown. ${PASS_ALL_SERVERS}`];
  }
  const size = Math.max(listed.size, ...measurements.map(countMembers));
  if (size > measurements.length || isLeaderMissing(measurements))
    return [`Sessions and reads on the ensemble's other members are not shown. ${PASS_ALL_SERVERS}`];
  const isEnsemble = measurements.some((measurement) => MEMBER_MODES.includes(modeOf(measurement) ?? ''));
  if (size > 0 || !isEnsemble) return [];
  return [
    'zkd cannot determine whether there are other members. If there are, their sessions and reads are not shown.',
  ];
}

/**
 * Returns the minimum number of members according to the metrics, or 0 if they do not show it. ClickHouse Keeper
 * reports `followers` instead of `learners`.
 */
function countMembers({ sample }: Measurement): number {
  const learners = sample?.metrics.value('learners') ?? sample?.metrics.value('followers');
  const voters = sample?.metrics.value('quorum_size') ?? 0;
  return Math.max(voters, learners === undefined ? 0 : learners + 1);
}

const isLeaderMissing = (measurements: readonly Measurement[]): boolean =>
  measurements.map(modeOf).every((mode) => mode === 'follower' || mode === 'observer');
