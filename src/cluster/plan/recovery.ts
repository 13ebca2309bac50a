/**
 * Plans a recovery, which continues an ensemble from less than it has acknowledged (docs/outage.md). One member's
 * data is the source, and the files of all other members are set aside. Pure.
 */
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Advice, type Suggestion } from '../../runtime/text/suggestion.js';
import {
  chooseCopy,
  describeChoice,
  describeHistory,
  describeState,
  formatBranchName,
  isLoadable,
  listChoices,
  listOmissions,
  nameInFull,
  NO_FILES,
  warnAboutBareName,
  type Branch,
} from '../../zookeeper/files/index.js';
import type { UnsavedMember } from '../health/checks/check-progress.js';
import type { EnsembleView } from '../health/view.js';
import type { EnsembleRecord } from '../model/record.js';
import { LOG_FOLDER, SNAPSHOT_FOLDER } from '../model/names.js';
import { noSuchMember } from '../observe/choose-members.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { planSetAside, type SetAsidePlan } from './plan-set-aside.js';
import { suggestStoppingApplications } from './recovery-applications.js';
import { listStock, type EnsembleStock, type MemberCopy, type MemberSource } from './stock.js';

export interface SourceChoice {
  /** The command that continues with a member if `--from-member` is added. */
  readonly command: 'up' | 'rescue';
  /** The member that the user has named. */
  readonly fromMember?: number;
  /** The write that selects one branch of that member's data. */
  readonly fromBranch?: bigint;
  /** The members whose data the user does not want. */
  readonly rebuild?: readonly number[];
}

/** The changes that leave a member with only the chosen state. */
export interface Trim {
  /** The files to shorten, starting with the newest. A file without kept bytes is removed. */
  readonly files: readonly { readonly path: string; readonly keptBytes: number }[];
  readonly needsSnapshot: boolean;
}

/** A branch of a member's data, or a member that has not been read yet. */
export type RecoverySource = MemberCopy & Partial<Pick<Branch<MemberSource>, 'logsFrom' | 'selector'>>;

export interface Recovery {
  readonly stock: EnsembleStock;
  readonly choice: SourceChoice;
  /** The member whose data continues, or undefined if no data is left. */
  readonly source: RecoverySource | undefined;
  /** Whether the user has chosen the source, with this command or with an interrupted one. */
  readonly isNamed: boolean;
  /** Whether the source may still change, because some members have not been read yet. */
  readonly isProvisional: boolean;
  /** Set if the member's bare name has selected another history than the member continues. */
  readonly nameWarning: string | undefined;
  readonly trim: Trim;
  /** Where the files of the source are copied before they are changed, if they are. */
  readonly sourceBackup: SetAsidePlan | undefined;
  /** Where the files of the other members go. */
  readonly removals: readonly SetAsidePlan[];
}

/** A recovery with the facts from which it was planned. */
export interface PreparedRecovery {
  readonly record: EnsembleRecord;
  readonly view: EnsembleView;
  readonly planned: Recovery;
  /** The serving members that have to write their data to disk before they stop. */
  readonly unsaved: readonly UnsavedMember[];
  readonly timeoutMs: number;
}

/** Chooses the source. Throws `refused` if histories have diverged, or if the named member has no usable data. */
export function planRecovery(observed: ObservedEnsemble, stock: EnsembleStock, choice: SourceChoice): Recovery {
  const { copies } = stock.members;
  const isNamedNow = choice.fromMember !== undefined || Boolean(choice.rebuild?.length);
  const earlier = isNamedNow ? undefined : findEarlierChoice(stock);
  const { fromMember, fromBranch } = earlier ?? choice;
  const named = copies.find(({ id }) => id === fromMember);
  if (fromMember !== undefined && !named) throw noSuchMember(observed, fromMember);
  const candidates = selectCandidates(copies, choice);
  const unread = (named ? [named] : candidates).filter(({ isUnread }) => isUnread);
  const best = chooseCopy(stock.members, {
    candidates,
    combines: 'explicitly',
    named: named && { server: named, selector: fromBranch },
  });
  if (best.length > 1) throw divergedError(observed.name, stock, best, choice);
  const source: RecoverySource | undefined = best[0] ?? unread[0];
  if (named && !source) throw unusableSourceError(observed.name, stock, named, fromBranch);
  const trim = planTrim(source);
  const hasOtherWrites =
    listOmissions(
      stock.members,
      source?.state,
      best.map(({ copy }) => copy),
    ).length > 0;
  const isBareName = choice.fromMember !== undefined && choice.fromBranch === undefined;
  const isChanged = trim.files.length > 0 || source?.logsFrom !== undefined || hasOtherWrites;
  return {
    stock,
    choice,
    source,
    isNamed: isNamedNow || earlier !== undefined,
    isProvisional: unread.length > 0 && best.length + unread.length > 1,
    nameWarning: isBareName && best[0] ? warnAboutBareName(stock.members, best[0], best[0].id) : undefined,
    trim,
    sourceBackup: source && isChanged ? planSetAside(observed, source.id, identifyFiles(stock, source.id)) : undefined,
    removals: copies.filter(({ id }) => id !== source?.id).flatMap(({ id }) => planSetAside(observed, id) ?? []),
  };
}

/** Returns the choice of an interrupted recovery. */
function findEarlierChoice({
  members,
  progress,
}: EnsembleStock): Pick<SourceChoice, 'fromMember' | 'fromBranch'> | undefined {
  const { source, branch } = progress?.recovery ?? {};
  if (!members.copies.some((copy) => copy.id === source && isLoadable(copy))) return undefined;
  return { fromMember: source, fromBranch: branch === undefined ? undefined : BigInt(branch) };
}

/** Returns a text that changes with the files of a member. */
function identifyFiles({ members, epoch }: EnsembleStock, id: number): string {
  const { snapshots, logs } = members.copies.find((copy) => copy.id === id)?.inventory ?? NO_FILES;
  const logEnds = logs.map(({ name, ranges, end }) => `${name} ${ranges.at(-1)?.end} ${end}`);
  return [epoch, ...snapshots.map(({ name }) => name), ...logEnds].join();
}

/** Returns the best source, or the best one of each history if they have diverged. */
export const findBestSources = ({ members }: EnsembleStock): Branch<MemberSource>[] =>
  chooseCopy(members, { combines: 'explicitly' });

/** Returns the members among which zkd chooses. In a tie the first wins, so serving voters come first. */
function selectCandidates(copies: readonly MemberCopy[], { rebuild }: SourceChoice): MemberCopy[] {
  const kept = copies.filter(({ id }) => !rebuild?.includes(id));
  // A user who rebuilds some members has compared those that are serving, and has chosen the rest of them.
  const compared = rebuild?.length ? kept.filter((copy) => copy.isServing && isLoadable(copy)) : [];
  const candidates = compared.length > 0 ? compared : kept;
  return candidates.toSorted(
    (a, b) => Number(b.isVoter) - Number(a.isVoter) || Number(b.isServing) - Number(a.isServing),
  );
}

/** Selects what a server must not load: damaged parts, and everything after the chosen state. */
function planTrim(source: MemberCopy | undefined): Trim {
  if (!source?.state) return { files: [], needsSnapshot: source === undefined };
  const { snapshots, logs } = source.inventory;
  const { zxid, snapshot } = source.state;
  const removedSnapshots = snapshots
    .filter((other) => !snapshot || other.zxid > snapshot.zxid)
    .map(({ name }) => ({ path: `${SNAPSHOT_FOLDER}/${name}`, keptBytes: 0 }));
  const shortenedLogs = logs.flatMap(({ name, ranges, end }) => {
    const kept = ranges.filter(({ last }) => last <= zxid);
    // A server tolerates a log without transactions only if it is the last one.
    const isUsable = kept.length > 0 && kept.length === ranges.length && end !== 'damaged' && end !== 'torn';
    return isUsable ? [] : [{ path: `${LOG_FOLDER}/${name}`, keptBytes: kept.at(-1)?.end ?? 0 }];
  });
  return { files: [...removedSnapshots, ...shortenedLogs].reverse(), needsSnapshot: snapshot === undefined };
}

/** Returns the command that continues with the data of a member, or with one of its branches. */
export function formatSourceCommand(name: string, source: string | number, command: SourceChoice['command']): Advice {
  const consent = command === 'up' ? ['--accept-data-loss'] : [];
  return cmd`zkd cluster ${command} ${name} ${consent} --from-member ${source}`;
}

/** Returns a command for each history, starting with the one that loses least. */
export const suggestChoosingHistory = (
  name: string,
  { members }: EnsembleStock,
  histories: readonly Branch<MemberSource>[],
  command: SourceChoice['command'],
): Suggestion[] =>
  listChoices(members, histories).map(({ branch, loss }) => {
    const source = nameInFull(branch.id, branch.state);
    return advice`${describeChoice(`the data of member ${source}`, loss)}: ${formatSourceCommand(name, source, command)}`;
  });

/** Returns a line for each history, with the writes that only it has. */
export const listHistories = ({ members }: EnsembleStock, histories: readonly Branch<MemberSource>[]): string[] =>
  histories.map((history) => {
    const writes = describeHistory(members, history, histories, ({ id }) => `member ${id}`);
    return `only in member ${nameInFull(history.id, history.state)}: ${writes}`;
  });

function divergedError(
  name: string,
  stock: EnsembleStock,
  histories: readonly Branch<MemberSource>[],
  choice: SourceChoice,
): ZkdError {
  const members = [...new Set(histories.map(({ id }) => id))];
  const summary = `The members of ensemble "${name}" have different histories, and each has writes that the others are missing`;
  return new ZkdError('refused', [summary, ...listStock(stock), ...listHistories(stock, histories)].join('\n  '), {
    suggestions: [
      ...suggestStoppingApplications(stock),
      ...suggestChoosingHistory(name, stock, histories, choice.command),
    ],
    details: { cluster: name, members, override: '--from-member' },
  });
}

function unusableSourceError(
  name: string,
  stock: EnsembleStock,
  { id }: MemberCopy,
  branch: bigint | undefined,
): ZkdError {
  const reason = branch === undefined ? 'has no data' : 'does not name exactly one branch';
  const summary = `Ensemble "${name}" cannot continue from member ${formatBranchName(id, branch)}, which ${reason} that a server can load`;
  return new ZkdError('refused', [summary, ...listStock(stock)].join('\n  '), {
    suggestions: ['Name another member, or run the same command without --from-member'],
    details: { cluster: name, member: id },
  });
}

/** Describes the data with which the ensemble continues. The text completes "continues with ...". */
export function describeSource({ source, isProvisional }: Recovery): string {
  if (!source) return 'an empty tree';
  if (isProvisional) return 'the best data that its members have';
  const logs = source.logsFrom === undefined ? '' : ` and the logs of member ${source.logsFrom.id}`;
  return `the data of member ${source.id}${logs}${source.state ? ` (${describeState(source.state)})` : ''}`;
}
