/** Turns the members' problems into the commands that cure them. Pure. */
import { formatBytes } from '../../../runtime/text/quantities.js';
import { advice, cmd, uniqueSuggestions, type Advice, type Suggestion } from '../../../runtime/text/suggestion.js';
import { quorumOf } from '../../model/members.js';
import { containerName } from '../../model/names.js';
import { DEFAULT_SETTINGS, MEMORY_BESIDE_HEAP } from '../../model/settings.js';
import type { Cure } from './cure.js';
import { suggestChoice } from './dispute-choice.js';
import { lostVoters } from '../checks/examine.js';
import { activeCut } from '../../observe/faults.js';
import { suggestLastResort } from './last-resort.js';
import { howToGiveUp, howToReplace, lostHosts } from '../../topology/lost-hosts.js';
import { bufferSizeFor } from '../log/pattern.js';
import { isVoter } from '../member-view.js';
import { isNeverStarted } from '../../observe/observe.js';
import type { ReadinessResult } from '../readiness.js';
import type { EnsembleView } from '../view.js';

/** In the order in which to run them. */
export function curesFor(view: EnsembleView, readiness: ReadinessResult): Suggestion[] {
  const { observed, members } = view;
  const { name } = observed;
  if (activeCut(observed)) return [cmd`zkd cluster heal ${name}`];
  if (readiness.ready) return [];
  if (observed.restore && !observed.restore.isFilled) return ['Run the same "zkd cluster restore" again'];
  const voters = members.filter((member) => isVoter(member) && !member.change).length;
  const left = voters - (isNeverStarted(observed) ? 0 : lostVoters(view).length);
  if (left === 0) return suggestLastResort(view);
  if (left < quorumOf(voters)) return [cmd`zkd cluster rescue ${name}`];
  const away = lostHosts(observed).filter(({ member }) => readiness.causes.some((cause) => cause.member === member.id));
  const down = away.filter(({ member, isGone }) => !isGone && member.role === 'participant');
  if (left - down.length < quorumOf(voters)) return [...howToGiveUp(observed), cmd`zkd cluster rescue ${name}`];
  // Other fixes start members, which has to wait until the members agree.
  const disputed = readiness.dispute?.groups.flat();
  const ofMembers = readiness.verdicts
    .filter(({ id }) => away.every(({ member }) => member.id !== id))
    .flatMap(({ id, problem }) => (problem ? [{ id, cure: problem.cure }] : []))
    .filter(({ id }) => disputed?.includes(id) ?? true)
    // These need the other members.
    .sort((a, b) => LATE.indexOf(a.cure.by) - LATE.indexOf(b.cure.by))
    .flatMap(({ id, cure }) => commandsFor(cure, id, view, readiness));
  const cures = [...ofMembers, ...howToReplace(away, observed)];
  return cures.length > 0 ? uniqueSuggestions(cures) : [cmd`zkd cluster logs ${name} --tail 50`];
}

const LATE: readonly Cure['by'][] = ['restart', 'other-leader', 'rebuild', 'logs'];

function commandsFor(
  cure: Cure,
  id: number,
  view: EnsembleView,
  { leader, verdicts, dispute }: ReadinessResult,
): Suggestion[] {
  const { name, record } = view.observed;
  const { size, heapBytes, memoryBytes } = record?.settings ?? DEFAULT_SETTINGS;
  const up = (...flags: string[]): Advice => cmd`zkd cluster up ${name} ${flags}`;
  // With one or two voters, a change is a short outage.
  const change = (...flags: string[]): Advice[] => [up(...flags, ...(size > 2 ? [] : ['--yes']))];
  const memory = ['--memory', formatBytes(2 * (memoryBytes ?? heapBytes + MEMORY_BESIDE_HEAP))];
  // Together, because each waits until all other members are well.
  const rebuilds = verdicts.flatMap((one) => (one.problem?.cure.by === 'rebuild' ? ['--rebuild', String(one.id)] : []));
  switch (cure.by) {
    case 'up':
      return [up()];
    case 'restart':
      return [cmd`zkd cluster restart ${name} --member ${id} ${size > 2 ? [] : ['--force']}`];
    case 'other-leader':
      return leader === null ? [] : [cmd`zkd cluster stop ${name} --member ${leader}`];
    case 'choice':
      return dispute ? suggestChoice(view, dispute) : [];
    case 'rebuild':
      return [up(...rebuilds)];
    case 'room':
      return [cmd`docker system df`, advice`Make room on the disk, then: ${up()}`];
    case 'heap':
      return change('--heap', formatBytes(2 * heapBytes), ...(memoryBytes === null ? [] : memory));
    case 'memory':
      return change(...memory);
    case 'maxbuffer':
      return change('--set', `jute.maxbuffer=${bufferSizeFor(cure.bytes)}`);
    case 'disconnect':
      return cure.networks.map((network) => cmd`docker network disconnect ${network} ${containerName(name, id)}`);
    case 'logs':
      return [cmd`zkd cluster logs ${name} --member ${id} --tail 50`];
    case 'nothing':
      return [];
  }
}
