/** Turns the members' problems into the commands that fix them. Pure. */
import { STOP_ANY_APPLICATION } from '../../../applications/index.js';
import { formatBytes } from '../../../runtime/text/quantities.js';
import { advice, cmd, uniqueSuggestions, type Advice, type Suggestion } from '../../../runtime/text/suggestion.js';
import { quorumOf, isVoter, type Remedy, type ReadinessResult } from '../../../servers/health/index.js';
import { containerName } from '../../model/names.js';
import { suggestRestoreAgain } from '../../model/restore-command.js';
import { DEFAULT_SETTINGS } from '../../model/settings.js';
import { NON_HEAP_MEMORY_BYTES } from '../../../runtime/java-memory.js';
import { suggestChoice } from './dispute-choice.js';
import { findLostMembers, findLostVoters } from '../checks/diagnose.js';
import { activePartition } from '../../observe/faults.js';
import { suggestLossRecovery } from '../problems/progress-problems.js';
import { suggestRemovingLostHosts, suggestReplacingLostHosts, findLostHosts } from '../../topology/lost-hosts.js';
import { bufferSizeFor } from '../../../servers/server-log/index.js';
import { isNeverStarted } from '../../observe/observe.js';
import type { EnsembleView } from '../view.js';
import { suggestUndo } from '../../model/undo.js';
import { isStarting } from '../liveness.js';
import { consentFlags, findSuspectedChange } from './undo-change.js';

/** Returns the fixes for an ensemble, in the order in which to run them. */
export function suggestFixes(view: EnsembleView, readiness: ReadinessResult): Suggestion[] {
  const { observed, members } = view;
  const { name } = observed;
  if (activePartition(observed)) return [cmd`zkd cluster heal ${name}`];
  if (readiness.ready) return [];
  if (observed.restore && !observed.restore.isFilled) return [suggestRestoreAgain(name, observed.restore)];
  const voters = members.filter((member) => isVoter(member) && !member.change).length;
  const votersLeft = voters - (isNeverStarted(observed) ? 0 : findLostVoters(view).length);
  if (votersLeft === 0 && !hasObserverWithData(view)) return [STOP_ANY_APPLICATION, ...suggestLossRecovery(name)];
  if (votersLeft < quorumOf(voters)) return [cmd`zkd cluster rescue ${name}`];
  const lostHosts = findLostHosts(observed).filter(({ member }) =>
    readiness.causes.some((cause) => cause.member === member.id),
  );
  const downHosts = lostHosts.filter(({ member, isGone }) => !isGone && member.role === 'participant');
  if (votersLeft - downHosts.length < quorumOf(voters))
    return [...suggestRemovingLostHosts(observed), cmd`zkd cluster rescue ${name}`];
  // If the members' data differs, only the members involved get a fix. The fixes for the other members would start
  // them, and that has to wait until the difference is resolved.
  const disputed = readiness.dispute?.groups.flat();
  const memberFixes = readiness.evaluations
    .filter(({ id }) => lostHosts.every(({ member }) => member.id !== id))
    .flatMap(({ id, problem }) => (problem ? [{ id, remedy: problem.remedy }] : []))
    .filter(({ id }) => disputed?.includes(id) ?? true)
    .sort((a, b) => LAST_ACTIONS.indexOf(a.remedy.action) - LAST_ACTIONS.indexOf(b.remedy.action))
    .flatMap(({ id, remedy }) => suggestForMember(remedy, id, view, readiness));
  const undo = suggestUndo(name, findSuspectedChange(view, readiness) ?? {}, consentFlags(view, readiness));
  const fixes = [...undo, ...memberFixes, ...suggestReplacingLostHosts(lostHosts, observed)];
  return fixes.length > 0 ? uniqueSuggestions(fixes) : [cmd`zkd cluster logs ${name} --tail 50`];
}

function hasObserverWithData(view: EnsembleView): boolean {
  const lostIds = findLostMembers(view);
  return view.members.some((member) => !isVoter(member) && !member.change && !lostIds.includes(member.id));
}

/** The actions that are suggested last, in this order, because they need the other members to be running. */
const LAST_ACTIONS: readonly Remedy['action'][] = ['restart', 'other-leader', 'rebuild', 'logs'];

const suggestWaiting = (name: string): Advice => cmd`zkd cluster wait ${name} --timeout 5m`;

/**
 * Suggests more time before any restart, and no restart at all during a start. After a stall, a server closes its
 * connections and rejoins by itself, and a single check cannot tell that from a lasting problem.
 */
function suggestForMember(remedy: Remedy, id: number, view: EnsembleView, readiness: ReadinessResult): Suggestion[] {
  const { name } = view.observed;
  const member = view.members.find((candidate) => candidate.id === id);
  if (member && isStarting(member) && remedy.action === 'nothing') return [suggestWaiting(name)];
  const commands = suggestCommands(remedy, id, view, readiness);
  if (remedy.action !== 'restart') return commands;
  const restarts = commands.map((command) => advice`If member ${id} does not recover: ${command}`);
  return [cmd`zkd cluster wait ${name} --timeout 1m`, ...restarts];
}

function suggestCommands(remedy: Remedy, id: number, view: EnsembleView, readiness: ReadinessResult): Suggestion[] {
  const { leader, evaluations, dispute } = readiness;
  const { name, record } = view.observed;
  const { size, heapBytes, memoryBytes } = record?.settings ?? DEFAULT_SETTINGS;
  const upCommand = (...flags: string[]): Advice => cmd`zkd cluster up ${name} ${flags}`;
  const suggestChange = (...flags: string[]): Advice[] => [upCommand(...flags, ...consentFlags(view, readiness))];
  const memory = ['--memory', formatBytes(2 * (memoryBytes ?? heapBytes + NON_HEAP_MEMORY_BYTES))];
  // All rebuilds go into one command, because a rebuild waits until all other members are healthy.
  const rebuilds = evaluations.flatMap((evaluation) =>
    evaluation.problem?.remedy.action === 'rebuild' ? ['--rebuild', String(evaluation.id)] : [],
  );
  switch (remedy.action) {
    case 'up':
      return [upCommand()];
    case 'restart':
      return [cmd`zkd cluster restart ${name} --member ${id} ${size > 2 ? [] : ['--force']}`];
    case 'other-leader':
      return leader === null ? [] : [cmd`zkd cluster stop ${name} --member ${leader}`];
    case 'choice':
      return dispute ? suggestChoice(view, dispute) : [];
    case 'rebuild':
      return [upCommand(...rebuilds)];
    case 'free-space':
      return [
        cmd`zkd cluster df ${name}`,
        advice`To remove old snapshots and logs: ${cmd`zkd cluster purge ${name} --keep 3`}`,
        advice`To see what else uses the disk: ${cmd`docker system df`}`,
        advice`Free up disk space, then: ${upCommand()}`,
      ];
    case 'heap':
      return suggestChange('--heap', formatBytes(2 * heapBytes), ...(memoryBytes === null ? [] : memory));
    case 'memory':
      return suggestChange(...memory);
    case 'maxbuffer':
      return suggestChange('--set', `jute.maxbuffer=${bufferSizeFor(remedy.bytes)}`);
    case 'disconnect':
      return remedy.networks.map((network) => cmd`docker network disconnect ${network} ${containerName(name, id)}`);
    case 'logs':
      return [cmd`zkd cluster logs ${name} --member ${id} --tail 50`];
    case 'nothing':
      return [];
  }
}
