/** Formats lists of locks, elections and sessions. */
import {
  hasUnknownCandidates,
  hasUnknownWaiters,
  type Contender,
  type ElectionState,
  type LockState,
} from '../../../services/recipes/index.js';
import type { SessionEntry } from '../../../servers/sessions/index.js';
import type { Style } from '../../terminal/style.js';
import type { Column, ListView } from '../common/list.js';
import { describeContender } from './contender.js';
import { formatLastOperation } from './operation.js';
import { describeOwner } from './owner.js';
import { formatAge } from '../services/registration.js';

const formatFirst = (contenders: readonly Contender[], cell: (contender: Contender) => string): string => {
  const [first, ...others] = contenders;
  if (!first) return '-';
  return others.length === 0 ? cell(first) : `${cell(first)} +${others.length}`;
};

export const lockList = (style: Style): ListView<LockState> => ({
  name: ({ path }) => path,
  columns: [
    { title: 'PATH', cell: ({ path }) => path },
    { title: 'RECIPE', dropOrder: 1, cell: ({ recipe }) => recipe },
    { title: 'STATE', dropOrder: 3, cell: ({ held }) => (held ? style.warning('held') : style.good('free')) },
    {
      title: 'HOLDER',
      cell: ({ holders, changing }) => (changing ? 'unknown' : formatFirst(holders, describeContender)),
    },
    {
      title: 'AGE',
      dropOrder: 2,
      cell: ({ holders }) => formatFirst(holders.slice(0, 1), ({ ageMs }) => formatAge(ageMs)),
    },
    {
      title: 'WAITING',
      dropOrder: 4,
      cell: (lock) => (hasUnknownWaiters(lock) ? 'unknown' : String(lock.waiters.length)),
    },
    { title: 'SESSION', wide: true, cell: ({ holders }) => formatFirst(holders, ({ session }) => session ?? 'none') },
    { title: 'CAPACITY', wide: true, cell: ({ capacity }) => (capacity === null ? '-' : String(capacity)) },
    {
      title: 'NOTE',
      isNote: true,
      cell: ({ warnings }) => (warnings.length === 0 ? '' : style.warning(warnings[0] ?? '')),
    },
  ],
});

export const electionList = (style: Style): ListView<ElectionState> => ({
  name: ({ path }) => path,
  columns: [
    { title: 'PATH', cell: ({ path }) => path },
    { title: 'RECIPE', dropOrder: 1, cell: ({ recipe }) => recipe },
    {
      title: 'LEADER',
      cell: ({ leader, changing }) => {
        if (leader) return describeContender(leader);
        return changing ? 'unknown' : style.warning('nobody');
      },
    },
    { title: 'AGE', dropOrder: 2, cell: ({ leader }) => (leader ? formatAge(leader.ageMs) : '-') },
    {
      title: 'CANDIDATES',
      dropOrder: 3,
      cell: (election) => (hasUnknownCandidates(election) ? 'unknown' : String(election.candidates.length)),
    },
    { title: 'SESSION', wide: true, cell: ({ leader }) => leader?.session ?? '-' },
    { title: 'DATA', wide: true, cell: ({ leader }) => leader?.data ?? '-' },
    {
      title: 'NOTE',
      isNote: true,
      cell: ({ warnings }) => (warnings.length === 0 ? '' : style.warning(warnings[0] ?? '')),
    },
  ],
});

const WATCH_COLUMNS: readonly Column<SessionEntry>[] = [
  { title: 'WATCHES', cell: ({ watches }) => String(watches ?? '-') },
  { title: 'CHILD WATCHES', cell: ({ childWatches }) => String(childWatches ?? 'unknown') },
];

/** Returns the table of sessions. `ownId` is the session of the command that lists them. */
export const sessionList = (style: Style, hasWatches: boolean, ownId: string): ListView<SessionEntry> => ({
  name: ({ id }) => id,
  columns: [
    { title: 'SESSION', cell: ({ id }) => id },
    {
      title: 'ADDRESS',
      dropOrder: 3,
      cell: ({ address, connected }) => address ?? (connected === false ? style.warning('disconnected') : '-'),
    },
    { title: 'MEMBER', dropOrder: 2, cell: ({ member }) => String(member ?? '-') },
    { title: 'TIMEOUT', dropOrder: 1, cell: ({ timeoutMs }) => (timeoutMs === null ? '-' : `${timeoutMs / 1000}s`) },
    { title: 'EPHEMERALS', dropOrder: 4, cell: ({ ephemerals }) => String(ephemerals ?? '-') },
    ...(hasWatches ? WATCH_COLUMNS : []),
    { title: 'LAST', wide: true, cell: ({ lastOperation }) => lastOperation ?? '-', terminalCell: formatLastOperation },
    { title: 'OWNER', cell: ({ owner }) => describeOwner(owner) },
    {
      title: 'NOTE',
      isNote: true,
      cell: ({ id, containerGone }) => {
        if (containerGone) return style.bad('container gone');
        return id === ownId ? 'this command' : '';
      },
    },
  ],
});
