/**
 * Lists what each server has on disk, and advises the smallest safe step for damaged or lost data. That step follows
 * from the state of the whole ensemble. Pure.
 */
import { ANY_APPLICATION } from '../../../applications/index.js';
import { posix } from 'node:path';
import { formatList, pluralize } from '../../../runtime/text/plural.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { Unavailable } from '../../../servers/access/index.js';
import { compareWithQuorum, versionFoldersOf, type ServerCopy } from '../../../servers/copies/index.js';
import {
  chooseCopy,
  describeCopy,
  hasWrites,
  LOG_HEADER,
  type StoredCopy,
  type Stock,
} from '../../../zookeeper/files/index.js';
import type { Facts } from '../facts.js';
import { fail, OUTAGE_SYMPTOMS, pass, ranked, unknown, warn, type Finding, type OptionalCheck } from '../finding.js';
import {
  hasEmptyTree,
  hasQuorum,
  hasQuorumWithout,
  isAvailable,
  isEmpty,
  isResponding,
  labelOf,
  listStandalone,
  readMemberLines,
  setupOf,
} from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { stockOf, type ExaminedCopy } from '../stock.js';
import { RESCUE, RESTORE, SAVE_FILES } from '../unreachable.js';
import { findOutageFault, hasLogged } from './log.js';
import { describeDropped, reportLoss, suggestKeepingDropped, type ExaminedComparison } from './lost-writes.js';
import { findIncompleteQuorum } from './safe-start.js';
import { suggestRemovingLog, suggestResync } from './set-aside.js';
import { describeCauses } from './ensemble.js';

type Copies = Stock<ExaminedCopy>;

const DAMAGE_KINDS = ['epoch-files', 'snapshots-missing', 'log-gap', 'log-damaged', 'data-damaged'];

const CHECK_SNAPSHOTS =
  'Check that dataDir is the right folder. After an upgrade from 3.4, start once with snapshot.trust.empty=true';

const dataFailure = (cause: string, fixes: readonly Suggestion[], server?: string): Finding =>
  ranked(fail(cause, ...fixes), { rank: 'data', explains: OUTAGE_SYMPTOMS, server });

export const checkCopies: OptionalCheck = (facts) => {
  const { servers } = facts;
  if (servers.some(({ files }) => !files)) return undefined;
  const stock = stockOf(facts);
  if (!hasQuorum(facts) && listStandalone(facts).length > 0) return checkStandaloneCopies(stock, facts);
  const comparison = compareWithQuorum(stock, ({ server }) => isAvailable(server));
  const loss = reportLoss(stock, comparison, facts);
  // `cluster status` finds the damaged members of a managed ensemble.
  if (servers.some(({ runtime }) => runtime?.ensemble !== undefined)) return loss;
  if (servers.every(isAvailable) && !loss) return checkServedCopies(stock, comparison, facts);
  const adviseOnDamage = hasQuorum(facts) ? adviseWithQuorum : adviseWithoutQuorum;
  const parts = loss ? [loss] : adviseOnDamage(stock, facts);
  if (parts.length === 0 && stock.copies.length === 0) return undefined;
  const listing = listCopies(stock, comparison, facts);
  const severity = parts.some(({ status }) => status === 'fail') ? fail : warn;
  if (parts.length > 0) return { ...severity(listing, ...parts.flatMap(({ cures }) => cures)), parts };
  const fixes = servers.flatMap(({ files }) => (files?.copy instanceof Unavailable ? (files.copy.fix ?? []) : []));
  const precautions = suggestKeepingDropped(comparison);
  if (precautions.length > 0) return warn(listing, ...precautions, ...new Set(fixes));
  return stock.copies.length === servers.length ? pass(listing) : unknown(listing, ...new Set(fixes));
};

const copyOf = (server: ServerFacts, { copies }: Copies): StoredCopy<ServerCopy> | undefined =>
  copies.find((copy) => copy.server === server);

function listCopies(stock: Copies, comparison: ExaminedComparison, { servers }: Facts): string {
  const lines = servers.map((server) => {
    const copy = copyOf(server, stock);
    const reason = server.files?.copy instanceof Unavailable ? server.files.copy.reason : '';
    return copy
      ? `${labelOf(server)} has ${describeCopy(copy)}`
      : `the files of ${labelOf(server)} are unknown: ${reason}`;
  });
  const serving = stock.copies.filter(({ server }) => isAvailable(server));
  const isQuorumComplete = serving.length > 0 && comparison.lost.length === 0;
  const best = describeBest(stock, isQuorumComplete ? serving : stock.copies);
  return [...lines, ...best, ...describeDropped(comparison)].join('; ');
}

function describeBest(stock: Copies, candidates = stock.copies): string[] {
  const histories = chooseCopy(stock, { candidates });
  const names = [...new Set(histories.map(({ server }) => labelOf(server)))];
  if (histories.length > 1) return [`the files of ${formatList(names)} have different histories`];
  return names.map((name) => `the most complete copy that zkd has read is on ${name}`);
}

/** A package may start a replacement as a standalone server. It would join as an empty voter once it is configured. */
function checkStandaloneCopies(stock: Copies, facts: Facts): Finding | undefined {
  const standalone = listStandalone(facts);
  const others = facts.servers.filter((server) => !standalone.includes(server) && !isEmpty(server));
  const areEmpty = standalone.every(isEmpty);
  // Unless the data of a member is at stake, the check `one-ensemble` has the steps.
  if (!others.some((server) => areEmpty || readMemberLines(server).length > 1)) return undefined;
  const names = formatList(standalone.map(labelOf));
  const fault = `${names} ${pluralize(standalone.length, 'runs', 'run')} standalone${areEmpty ? ' without any data' : ''}`;
  const finding = dataFailure([fault, ...describeBest(stock, selectWithWrites(stock))].join('; '), [
    `If these servers should be one ensemble, stop ${names}`,
    advice`Use the same server.N lines on all members, but start none of them. Then check again: ${cmd`zkd doctor`}`,
  ]);
  return ranked(finding, { explains: [...OUTAGE_SYMPTOMS, 'one-ensemble', 'same-data'] });
}

const selectWithWrites = ({ copies }: Copies): StoredCopy<ExaminedCopy>[] =>
  copies.filter(({ state }) => hasWrites(state));

function checkServedCopies({ copies }: Copies, comparison: ExaminedComparison, facts: Facts): Finding | undefined {
  if (copies.length === 0) return undefined;
  const dropped = describeDropped(comparison);
  return checkEmptyTree(facts) ?? (dropped.length > 0 ? pass(dropped.join('; ')) : undefined);
}

/** An ensemble that has lost all volumes looks healthy. Only its clients show that it was not always empty. */
function checkEmptyTree({ servers }: Facts): Finding | undefined {
  if (!servers.every(hasEmptyTree)) return undefined;
  const refusesClients = servers.some((server) => hasLogged(server, 'client-ahead'));
  const checkDataDir = suggestOldDataDir(servers);
  if (!refusesClients)
    return pass(
      'the ensemble has no znodes',
      ...checkDataDir,
      advice`If it has lost its volumes, first stop any ${ANY_APPLICATION}, and then run: ${RESTORE}`,
    );
  return dataFailure('the ensemble has no znodes, and refuses clients that have seen later writes', [
    ...checkDataDir,
    RESTORE,
  ]);
}

/** zkd does not know the earlier settings of a server. The folders of its own members never change. */
function suggestOldDataDir(servers: readonly ServerFacts[]): string[] {
  if (servers.some(({ runtime }) => runtime?.ensemble !== undefined)) return [];
  const folders = new Set(servers.flatMap((server) => findDataDir(server) ?? []));
  const present = folders.size > 0 ? ` to ${formatList(folders)}` : '';
  // An empty member that keeps running could be elected, and would overwrite the old data.
  const stop = `stop any ${ANY_APPLICATION}, and all servers`;
  return [
    `If dataDir was changed${present}, the data is still in the old folder: ${stop}, and then set dataDir to that folder`,
  ];
}

/** The response to "conf" names the folder of the files, which is below dataDir. */
const findDataDir = (server: ServerFacts): string | undefined =>
  setupOf(server)?.dataFolders[0] ?? server.settings.get('dataDir')?.replace(/\/version-2$/, '');

/** Returns why a server cannot load its files. */
function findDamage(server: ServerFacts, stock: Copies): string | undefined {
  if (isAvailable(server)) return undefined;
  const fault = findOutageFault(server);
  if (fault) return DAMAGE_KINDS.includes(fault.kind) ? fault.cause : undefined;
  const copy = copyOf(server, stock);
  const newest = copy?.inventory.logs.at(-1);
  return !isResponding(server) && newest?.end === 'damaged'
    ? `its transaction log ${newest.name} is damaged`
    : undefined;
}

function adviseWithQuorum(stock: Copies, facts: Facts): Finding[] {
  return facts.servers.flatMap((server) => {
    const damage = findDamage(server, stock);
    if (damage === undefined) return warnAboutUnreadCopy(server, stock, facts);
    const mayHaveOnlyCopy = !copyOf(server, stock) && facts.servers.some(hasEmptyTree);
    return dataFailure(damage, mayHaveOnlyCopy ? [RESCUE] : suggestResync(server, facts), server.name);
  });
}

/** A member that joins a quorum of emptied members loses its data. */
function warnAboutUnreadCopy(server: ServerFacts, { copies }: Copies, { servers }: Facts): Finding[] {
  const copy = server.files?.copy;
  const isUnread = !isAvailable(server) && copy instanceof Unavailable;
  if (!isUnread || copies.length === 0 || !servers.some(hasEmptyTree)) return [];
  const message = `the quorum has no znodes, and the files of ${labelOf(server)} are unknown: ${copy.reason}`;
  const keepStopped = `Unless the ensemble is new, do not start ${labelOf(server)} before zkd has read its files`;
  const finding = warn(message, keepStopped, ...(copy.fix === undefined ? [] : [copy.fix]));
  return [ranked(finding, { rank: 'data', explains: OUTAGE_SYMPTOMS, server: server.name })];
}

interface Fault {
  readonly server: ServerFacts;
  readonly cause: string;
}

function adviseWithoutQuorum(stock: Copies, facts: Facts): Finding[] {
  const loadable = facts.servers.filter((server) => findDamage(server, stock) === undefined);
  const incomplete = findIncompleteQuorum(loadable, facts);
  const faults = facts.servers.flatMap((server) => {
    const cause = findDamage(server, stock) ?? describeMissingData(server, stock, incomplete);
    return cause === undefined ? [] : { server, cause, emptyLog: findEmptyLog(server, stock) };
  });
  if (incomplete.length > 0) return [adviseRecovery(faults, facts, [SAVE_FILES])];
  if (faults.every(({ emptyLog }) => hasReadAll(facts) && emptyLog !== undefined))
    return faults.map(({ server, cause, emptyLog = '' }) =>
      dataFailure(cause, suggestRemovingLog(server, emptyLog, facts), server.name),
    );
  const servers = faults.map(({ server }) => server);
  if (!hasQuorumWithout([...servers, ...findHeldBack(servers, facts)], facts)) return [adviseRecovery(faults, facts)];
  const wait = advice`Bring the other members back first, and then check again: ${cmd`zkd doctor`}`;
  const crashed = faults.filter(({ server }) => !isResponding(server));
  return crashed.map(({ server, cause }) => dataFailure(cause, [wait], server.name));
}

function describeMissingData(
  server: ServerFacts,
  { copies }: Copies,
  incomplete: readonly ServerFacts[],
): string | undefined {
  if (isEmpty(server)) return copies.every((copy) => isEmpty(copy.server)) ? undefined : 'it has no data';
  return incomplete.includes(server) ? 'it lacks writes that may have been acknowledged' : undefined;
}

const hasReadAll = (facts: Facts): boolean =>
  stockOf(facts).copies.length >= Math.max(facts.voters, facts.servers.length);

/** `precautions` precede a rescue, and need data that can be loaded. */
function adviseRecovery(faults: readonly Fault[], facts: Facts, precautions: readonly Suggestion[] = []): Finding {
  const stock = stockOf(facts);
  const causes = describeCauses(faults.map(({ server, cause }) => ({ name: labelOf(server), cause })));
  const sources = selectWithWrites(stock);
  if (sources.length > 0)
    return dataFailure([causes, ...describeBest(stock, sources)].join('; '), [...precautions, RESCUE]);
  const outlook = hasReadAll(facts) ? ['no server has data that can be loaded'] : [];
  const step = hasReadAll(facts) ? RESTORE : RESCUE;
  const hasNoSnapshots = faults.some(({ server }) => findOutageFault(server)?.kind === 'snapshots-missing');
  const steps = hasNoSnapshots ? [CHECK_SNAPSHOTS, advice`Otherwise run: ${step}`] : [step];
  return dataFailure([causes, ...outlook].join('; '), steps);
}

/** Returns the servers whose pods Kubernetes does not create while these servers are down. */
function findHeldBack(damaged: readonly ServerFacts[], { servers }: Facts): ServerFacts[] {
  const names = damaged.flatMap(({ runtime }) => runtime?.name ?? []);
  return servers.filter(({ runtime }) => names.includes(runtime?.pod?.obstacle?.waitsFor ?? ''));
}

/** Returns the path of a newest log without a complete header. A full disk leaves one, and it has no transactions. */
function findEmptyLog(server: ServerFacts, stock: Copies): string | undefined {
  const copy = copyOf(server, stock);
  const newest = copy?.inventory.logs.at(-1);
  if (!copy?.state || !newest) return undefined;
  // A log that was truncated later had writes, which two such members would elect away.
  if (stock.copies.some((other) => stock.findMissingWrites(copy.state, [other]))) return undefined;
  const { datalog } = versionFoldersOf(copy);
  const size = copy.location.folders.get(datalog)?.get(newest.name) ?? Infinity;
  return size < LOG_HEADER.length ? posix.join(datalog, newest.name) : undefined;
}
