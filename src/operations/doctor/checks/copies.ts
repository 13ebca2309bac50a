/**
 * Lists what each server has on disk, and advises the smallest safe step for damaged or lost data. That step follows
 * from the state of the whole ensemble. Pure.
 */
import { posix } from 'node:path';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { ifAvailable, Unavailable } from '../../../servers/access/index.js';
import { findLostHistory, versionFoldersOf, type ServerCopy } from '../../../servers/copies/index.js';
import {
  describeCopy,
  describeState,
  LOG_HEADER,
  maxZxid,
  Stock,
  zxidsOf,
  type Copy,
} from '../../../zookeeper/files/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import type { Facts } from '../facts.js';
import { fail, OUTAGE_SYMPTOMS, pass, ranked, unknown, warn, type Finding, type OptionalCheck } from '../finding.js';
import { isAvailable, isResponding, labelOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { findOutageFault } from './log.js';
import { hasQuorumWithout } from './remaining-quorum.js';
import { suggestResync, suggestSetAside } from './set-aside.js';

type Copies = Stock<ServerCopy & { readonly server: ServerFacts }>;

const DAMAGE_KINDS = ['epoch-files', 'snapshots-missing', 'log-gap', 'log-damaged', 'data-damaged'];
/** What an empty server counts: the root twice, and /zookeeper with its two children. */
const BUILT_IN_ZNODES = 5;

const RESCUE = cmd`zkd cluster rescue --runbook recover.sh`;
const RESTORE = cmd`zkd cluster restore BACKUP --runbook recover.sh`;
const KEEP_DROPPED = advice`That is normal for a member that crashed during a write. If the others were reset or restored, do not start it, and run: ${RESCUE}`;
const CHECK_SNAPSHOTS =
  'Check that dataDir is the right folder. After an upgrade from 3.4, start once with snapshot.trust.empty=true';

const dataFailure = (cause: string, fixes: readonly Suggestion[], server?: string): Finding =>
  ranked(fail(cause, ...fixes), { rank: 'data', explains: OUTAGE_SYMPTOMS, server });

export const checkCopies: OptionalCheck = (facts) => {
  const { servers } = facts;
  if (servers.some(({ runtime, files }) => runtime?.ensemble !== undefined || !files)) return undefined;
  const stock: Copies = new Stock(
    servers.flatMap((server) => {
      const copy = ifAvailable(server.files?.copy);
      return copy ? [{ ...copy, server, isServed: isAvailable(server) }] : [];
    }),
  );
  if (servers.every(isAvailable)) return stock.copies.length > 0 ? checkEmptyTree(facts) : undefined;
  const parts = servers.some(isAvailable) ? adviseWithQuorum(stock, facts) : adviseWithoutQuorum(stock, facts);
  if (parts.length === 0 && stock.copies.length === 0) return undefined;
  const listing = listCopies(stock, facts);
  const severity = parts.some(({ status }) => status === 'fail') ? fail : warn;
  if (parts.length > 0) return { ...severity(listing, ...parts.flatMap(({ cures }) => cures)), parts };
  const fixes = servers.flatMap(({ files }) => (files?.copy instanceof Unavailable ? (files.copy.fix ?? []) : []));
  const dropped = listDroppedChanges(stock);
  if (dropped.length > 0) return warn([listing, ...dropped].join('; '), KEEP_DROPPED, ...new Set(fixes));
  return stock.copies.length === servers.length ? pass(listing) : unknown(listing, ...new Set(fixes));
};

const copyOf = (server: ServerFacts, { copies }: Copies): Copy<ServerCopy> | undefined =>
  copies.find((copy) => copy.server === server);

const hasEmptyTree = ({ status }: ServerFacts): boolean => status?.nodeCount === BUILT_IN_ZNODES;
const hasWrites = ({ state }: Copy): boolean => state !== undefined && state.changes.length > 0;

function listCopies(stock: Copies, { servers }: Facts): string {
  const lines = servers.map((server) => {
    const copy = copyOf(server, stock);
    const reason = server.files?.copy instanceof Unavailable ? server.files.copy.reason : '';
    return copy
      ? `${labelOf(server)} has ${describeCopy(copy)}`
      : `the files of ${labelOf(server)} are unknown: ${reason}`;
  });
  const serving = stock.copies.filter(({ server }) => isAvailable(server));
  const isQuorumComplete = serving.length > 0 && !findRicherCopy(stock) && listDroppedChanges(stock).length === 0;
  return [...lines, ...describeBest(stock, isQuorumComplete ? serving : stock.copies)].join('; ');
}

function describeBest(stock: Copies, candidates = stock.copies): string[] {
  const names = stock.findBest(candidates).map(({ server }) => labelOf(server));
  if (names.length > 1) return [`${names.join(' and ')} have different histories`];
  return names.map((name) => `the most complete copy that zkd has read is on ${name}`);
}

/** An ensemble that has lost all volumes looks healthy. Only its clients show that it was not always empty. */
function checkEmptyTree({ servers }: Facts): Finding | undefined {
  if (!servers.every(hasEmptyTree)) return undefined;
  const refusesClients = servers.some(({ log }) => log?.findings.some(({ kind }) => kind === 'client-ahead'));
  if (!refusesClients) return pass('the ensemble has no znodes', advice`If it has lost its volumes, run: ${RESTORE}`);
  return dataFailure('the ensemble has no znodes, and refuses clients that have seen later writes', [RESTORE]);
}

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

/** Returns a copy with writes that the quorum has lost, even if it is too damaged to be loaded. */
function findRicherCopy(stock: Copies): Copies['copies'][number] | undefined {
  const serving = stock.copies.filter(({ server }) => isAvailable(server));
  if (serving.length === 0 || serving.some(({ server }) => server.files?.restartLoss !== undefined)) return undefined;
  const servedZxid = maxZxid(serving.flatMap(({ inventory }) => zxidsOf(inventory)));
  const ahead = stock.copies.find((copy) => (stock.findMissingChange(undefined, copy) ?? 0n) > servedZxid);
  return findLostHistory(stock, ({ server }) => isAvailable(server)) ?? ahead;
}

/** Lists the changes that members lose when they join. The files do not show whether these were acknowledged. */
function listDroppedChanges(stock: Copies): string[] {
  const serving = stock.copies.filter(({ server }) => isAvailable(server));
  const [served] = stock.findBest(serving.filter(({ server }) => server.files?.restartLoss === undefined));
  if (!served) return [];
  return stock.copies.flatMap((copy) => {
    const zxid = serving.includes(copy) ? undefined : stock.findMissingChange(served.state, copy);
    if (zxid === undefined) return [];
    return `${labelOf(copy.server)} has changes up to ${formatHex(zxid)} that the quorum does not have`;
  });
}

function adviseWithQuorum(stock: Copies, facts: Facts): Finding[] {
  const richer = findRicherCopy(stock);
  if (richer) {
    const data = richer.state ? describeState(richer.state) : 'later transactions';
    return [dataFailure(`the quorum has lost writes, and ${labelOf(richer.server)} still has ${data}`, [RESCUE])];
  }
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

function adviseWithoutQuorum(stock: Copies, facts: Facts): Finding[] {
  const hasData = stock.copies.some(hasWrites);
  const isEmptied = (copy: Copy | undefined): boolean =>
    hasData && copy !== undefined && maxZxid(zxidsOf(copy.inventory)) === 0n;
  const damaged = facts.servers.flatMap((server) => {
    const cause = findDamage(server, stock) ?? (isEmptied(copyOf(server, stock)) ? 'it has no data' : undefined);
    return cause === undefined ? [] : { server, cause, emptyLog: findEmptyLog(server, stock) };
  });
  const hasReadAll = stock.copies.length >= Math.max(facts.voters, facts.servers.length);
  if (damaged.every(({ emptyLog }) => hasReadAll && emptyLog !== undefined))
    return damaged.map(({ server, cause, emptyLog = '' }) =>
      dataFailure(cause, suggestSetAside(server, [emptyLog], facts), server.name),
    );
  const servers = damaged.map(({ server }) => server);
  if (hasQuorumWithout(servers, facts)) {
    const wait = advice`Bring the other members back first, and then run ${cmd`zkd doctor`} again`;
    const crashed = damaged.filter(({ server }) => !isResponding(server));
    return crashed.map(({ server, cause }) => dataFailure(cause, [wait], server.name));
  }
  const causes = [...new Set(damaged.map(({ cause }) => cause))].map((cause) => {
    const names = damaged.filter((each) => each.cause === cause).map(({ server }) => labelOf(server));
    return `${names.join(', ')}: ${cause}`;
  });
  const mayHaveData = hasData || !hasReadAll;
  const outlook = mayHaveData
    ? describeBest(stock, stock.copies.filter(hasWrites))
    : ['no server has data that can be loaded'];
  const hasNoSnapshots = servers.some((server) => findOutageFault(server)?.kind === 'snapshots-missing');
  const step = mayHaveData ? RESCUE : RESTORE;
  return [
    dataFailure(
      [...causes, ...outlook].join('; '),
      hasNoSnapshots && !hasData ? [CHECK_SNAPSHOTS, advice`Otherwise run: ${step}`] : [step],
    ),
  ];
}

/** Returns the path of a newest log without a complete header. A full disk leaves one, and it has no transactions. */
function findEmptyLog(server: ServerFacts, stock: Copies): string | undefined {
  const copy = copyOf(server, stock);
  const newest = copy?.inventory.logs.at(-1);
  if (!copy?.state || !newest) return undefined;
  // A log that was truncated later had writes, which two such members would elect away.
  if (stock.copies.some((other) => stock.findMissingChange(copy.state, other) !== undefined)) return undefined;
  const { datalog } = versionFoldersOf(copy);
  const size = copy.location.folders.get(datalog)?.get(newest.name) ?? Infinity;
  return size < LOG_HEADER.length ? posix.join(datalog, newest.name) : undefined;
}
