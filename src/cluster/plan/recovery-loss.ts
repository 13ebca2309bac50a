/** Describes what a recovery loses, and where the files with the lost writes are. Pure. */
import { advice, cmd, joinSuggestions, type Suggestion } from '../../runtime/text/suggestion.js';
import {
  chooseCopy,
  describeWrites,
  formatHistoryArguments,
  hasLaterSnapshot,
  listOmissions,
  mayHaveHiddenWrites,
  nameInFull,
  type DataState,
  type LoadableCopy,
} from '../../zookeeper/files/index.js';
import { formatHex } from '../../zookeeper/index.js';
import { committedZxid } from '../model/progress.js';
import type { EnsembleRecord } from '../model/record.js';
import type { SetAsidePlan } from './plan-set-aside.js';
import { describeSource, type Recovery } from './recovery.js';
import type { EnsembleStock, MemberCopy } from './stock.js';

/** The longest ensemble name that is still valid with the suffix `-old` and the id of a member. */
const MAX_BASE_NAME_LENGTH = 25;

/** Returns the sentences about the source and the loss. `subject` is the start of the first, up to "with". */
export function describeOutcome(subject: string, recovery: Recovery): string[] {
  const isInexact = !recovery.isProvisional && recovery.source?.state?.isExact === false;
  const inexact = 'A snapshot alone is not exact: it has only parts of the writes that were made while it was written';
  return [
    `${subject} with ${describeSource(recovery)}`,
    ...describeCertainLoss(recovery),
    describeLostWrites(recovery),
    ...(isInexact ? [inexact] : []),
  ];
}

/** Returns the sentences about a recovery that has not started, including the files that it would set aside. */
export function previewOutcome(subject: string, recovery: Recovery): string[] {
  const better = findBetterFiles(recovery);
  const sentences = Array.from(new Set(better.map(({ writes }) => writes)), (writes) => {
    const ids = better.filter((each) => each.writes === writes).map(({ copy }) => copy.id);
    if (ids.length === 1) return `Member ${ids.join()} has ${writes}, so its files will be set aside`;
    return `Members ${ids.join(', ')} have ${writes}, so their files will be set aside`;
  });
  return [...describeOutcome(subject, recovery), ...sentences];
}

/** Returns the warning of a dry run. */
export const previewRecovery = (name: string, recovery: Recovery): string =>
  previewOutcome(`Ensemble "${name}" would continue`, recovery).join('. ');

function describeCertainLoss({ source, isProvisional, stock: { members } }: Recovery): string[] {
  const writes =
    isProvisional || source?.isUnread ? undefined : members.findMissingWrites(source?.state, members.copies);
  return writes ? [`It loses ${describeWrites(writes)}`] : [];
}

function describeLostWrites({ source, isProvisional, stock: { members, progress } }: Recovery): string {
  const committed = progress ? committedZxid(progress) : 0n;
  const state = source?.state;
  // A single server that has restarted with less data uses the lost zxids again.
  const hasReusedZxids = progress?.loss !== undefined && members.copies.length === 1;
  const isBehind = !state || hasReusedZxids || !members.includes({ ...state, hasOwnGap: false }, committed);
  if (committed === 0n || isProvisional || source?.isUnread || !isBehind)
    return 'Any acknowledged writes that are not in this data are lost';
  return `Acknowledged writes are lost, at least up to ${formatHex(committed)}`;
}

/** A member whose files have writes that the recovery does not keep. */
export interface BetterFiles {
  readonly copy: MemberCopy;
  readonly location: SetAsidePlan;
  /** Completes "member 1 has ...". */
  readonly writes: string;
}

export function findBetterFiles(recovery: Recovery): BetterFiles[] {
  const { stock, source, sourceBackup, removals, isProvisional } = recovery;
  if (isProvisional) return [];
  const locations = [...(sourceBackup ? [sourceBackup] : []), ...removals];
  return stock.members.copies.flatMap((copy) => {
    const location = locations.find(({ id }) => id === copy.id);
    const writes = describeOtherWrites(stock, source, copy, { hasDispute: isDisputed(recovery), isLossStated: true });
    return location && writes !== undefined ? [{ copy, location, writes }] : [];
  });
}

/** Returns whether the user has chosen among running members, whose data may differ although their zxids do not. */
const isDisputed = ({ choice: { rebuild = [], fromMember }, source }: Recovery): boolean =>
  rebuild.length > 0 || (fromMember !== undefined && source?.isServing === true);

/** Describes the writes of a member that another one is missing, or returns undefined if it has none. */
export function describeOtherWrites(
  { members }: EnsembleStock,
  kept: MemberCopy | undefined,
  copy: MemberCopy,
  { hasDispute, isLossStated = false }: { readonly hasDispute: boolean; readonly isLossStated?: boolean },
): string | undefined {
  const omissions = listOmissions(members, kept?.state, [copy]).map(({ kind, writes }) => {
    if (kind === 'lost') return `${isLossStated ? 'writes' : describeWrites(writes)} that the ensemble will not have`;
    const [branch] = chooseCopy(members, { named: { server: copy, selector: writes.last } });
    const flag = branch && cmd`--from-member ${nameInFull(copy.id, branch.state)}`;
    const choice = flag ? ` (${String(flag)} selects that branch)` : '';
    return `${describeWrites(writes)} that a failover has dropped${choice}`;
  });
  if (omissions.length > 0) return omissions.join(', and ');
  const isUnknown = copy.isUnread || copy.loadError !== undefined;
  const isDamaged = mayHaveHiddenWrites(members, kept?.state, copy);
  // Members with different data can have the same zxids.
  const mayDiffer =
    copy.id !== kept?.id && copy.state !== undefined && (hasDispute || copy.isSuspect || kept?.isSuspect);
  return isUnknown || isDamaged || mayDiffer ? 'files that may contain other writes' : undefined;
}

/** Says where files were set aside, and how to see the writes that are missing from the state that was kept. */
export function suggestOpening(
  record: EnsembleRecord,
  stock: EnsembleStock | undefined,
  { copy, location }: { readonly copy: MemberCopy | undefined; readonly location: SetAsidePlan },
  kept: DataState | undefined,
): Suggestion {
  const { to, host } = location;
  if (host !== undefined)
    return advice`They stay on ${host}, in the volumes that "${cmd`docker config inspect ${to}-data ${to}-datalog`}" names`;
  if (!stock || !copy) return suggestRestoring(record, location, undefined);
  const omissions = listOmissions(stock.members, kept, [copy]);
  const suggestListing = (period: readonly string[]): Suggestion =>
    advice`To list the writes: ${cmd`zkd znode history ${period} --from-volume ${to}`}`;
  const periods = omissions
    .map(({ writes }) => formatHistoryArguments(writes))
    .filter((period) => period !== undefined);
  const hasOtherWrites = (state: DataState): boolean =>
    omissions.length === 0 || stock.members.findOwnWrites(state, kept ? [kept] : [], [copy]) !== undefined;
  const state = copy.branches.find((branch) => branch !== kept && hasOtherWrites(branch));
  const steps = [
    ...periods.map(suggestListing),
    ...(state ? [suggestRestoring(record, location, { ...copy, state })] : []),
  ];
  return steps.length > 0 ? joinSuggestions(steps, '\n  ') : suggestListing(['/', '--recursive']);
}

function suggestRestoring(
  record: EnsembleRecord,
  { id, to }: SetAsidePlan,
  branch: LoadableCopy | undefined,
): Suggestion {
  const copyName = `${record.cluster.slice(0, MAX_BASE_NAME_LENGTH)}-old${id}`;
  // A location that is passed twice may have no logs.
  const volumes = branch?.inventory.logs.length ? ['--from-volume', to] : ['--from-volume', to, '--from-volume', to];
  // By default, a restore starts from the newest snapshot.
  const before = branch && hasLaterSnapshot(branch) ? ['--before', formatHex(branch.state.zxid + 1n)] : [];
  const settings = ['--size', '1', '--client-port', 'auto', '--image', record.image.used];
  return advice`To open the files: ${cmd`zkd cluster restore ${copyName} ${volumes} ${before} ${settings} --accept-data-loss`}`;
}
