/** Reads what the files of servers contain, and chooses among several servers. */
import { ZkdError } from '../../../errors.js';
import { step } from '../../../runtime/step-observer.js';
import {
  chooseCopy,
  describeCopy,
  describeHistory,
  describeOmission,
  FOLDERS,
  hasLaterSnapshot,
  isLoadable,
  listOmissions,
  logsIn,
  maxZxid,
  readInventory,
  Stock,
  zxidsOf,
  type Branch,
  type Inventory,
  type Source,
} from '../../../zookeeper/files/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { withProgress, type DataSource, type ReadContext } from './data-source.js';

export interface Server {
  /** The flags that select only this server. */
  readonly flags: readonly string[];
  readonly source: DataSource;
}

export const DIVERGED_HEADING =
  'The servers have different histories, and each history has writes that the others are missing:';

export function inventoryOf(source: DataSource): Promise<Inventory> {
  async function* listFiles() {
    for (const folder of FOLDERS)
      for (const name of source.files[folder].keys()) yield { name, content: source.read(folder, name) };
  }
  return readInventory(listFiles());
}

/** Returns whether the logs can be loaded without a snapshot. */
export async function startsWithFirstTransaction(source: DataSource): Promise<boolean> {
  const [oldest] = logsIn(source.files.datalog.keys());
  const datalog = new Map([...source.files.datalog].filter(([name]) => name === oldest));
  const inventory = await inventoryOf({ ...source, files: { data: new Map(), datalog } });
  return new Stock([{ inventory }]).copies.some(isLoadable);
}

/** Reads all files of the servers. Unless `needsSnapshot` is set, logs count even if no snapshot precedes them. */
export function readServers<S extends Pick<Server, 'source'>>(
  servers: readonly S[],
  needsSnapshot: boolean,
  context: ReadContext,
): Promise<(S & Source)[]> {
  const { observer, signal } = context;
  const stepName = 'compare the data of the servers';
  return step(context, stepName, async () => {
    const sources: (S & Source)[] = [];
    for (const server of servers) {
      const inventory = await inventoryOf(
        withProgress(server.source, signal, (note) => observer.update(stepName, note)),
      );
      sources.push({ ...server, inventory: needsSnapshot ? inventory : assumeSnapshot(inventory) });
    }
    return sources;
  });
}

/** Adds an entry for a snapshot just before the oldest log, if there is no snapshot. */
function assumeSnapshot(inventory: Inventory): Inventory {
  const [oldest] = inventory.logs.flatMap(({ ranges }) => ranges);
  if (!oldest || inventory.snapshots.length > 0) return inventory;
  const zxid = oldest.first - 1n;
  return { ...inventory, snapshots: [{ name: '', zxid, maxZxid: zxid, lastChange: 0n, isIntact: true }] };
}

const formatFlags = (flags: readonly string[]): string => String(cmd`${flags}`);
const nameOf = ({ flags }: Server): string => formatFlags(flags);

/** Returns a line for each server, which says what it has and whether it is among the best. */
export function listServers<S extends Server & Source>(stock: Stock<S>, histories = chooseCopy(stock)): string[] {
  const rank = histories.length > 1 ? ' (the best of its history)' : ' (the best)';
  return stock.copies.map((copy) => {
    const isBest = histories.some((history) => history.copy === copy);
    return `  ${nameOf(copy)}: ${describeCopy(copy)}${isBest ? rank : ''}`;
  });
}

/**
 * Returns the server with the best data, and reports the choice. Rejects with `refused` if no server has usable data,
 * or if the histories have diverged.
 */
export async function chooseServer<S extends Server>(
  servers: readonly S[],
  needsSnapshot: boolean,
  context: ReadContext,
): Promise<S> {
  const stock = new Stock(await readServers(servers, needsSnapshot, context));
  const histories = chooseCopy(stock, { combines: needsSnapshot ? 'always' : 'never' });
  const lines = listServers(stock, histories);
  const [best] = histories;
  if (!best)
    throw new ZkdError('refused', ['None of the servers has data that can be loaded:', ...lines].join('\n'), {
      suggestions: ['Pass the dataDir and the dataLogDir of each server, or use a backup'],
    });
  if (histories.length > 1) {
    const choices = histories.map((history) => formatChoice(history, needsSnapshot));
    const writes = histories.map(
      (history, index) => `  only in ${choices[index]}: ${describeHistory(stock, history, histories, nameOf)}`,
    );
    throw new ZkdError('refused', [DIVERGED_HEADING, ...lines, ...writes].join('\n'), {
      suggestions: [...new Set(choices)].map((choice) => `Run the same command with only this source: ${choice}`),
      details: { choices },
    });
  }
  const omissions = listOmissions(stock, best.state);
  const outcome =
    omissions.length === 0 ? 'which has all writes of the others' : 'although other files have more writes';
  const logs = best.logsFrom ? ` with the logs of ${nameOf(best.logsFrom)}` : '';
  const writes = omissions.map((omission) => `  ${describeOmission(omission, omission.copies.map(nameOf))}`);
  context.observer.warn([`Using ${nameOf(best)}${logs}, ${outcome}:`, ...lines, ...writes].join('\n'));
  const knownZxid = maxZxid(stock.copies.flatMap(({ inventory }) => zxidsOf(inventory)));
  const endsAt = needsCutoff(best) ? best.state.zxid : undefined;
  return { ...best, source: { ...filesOf(best), knownZxid, endsAt } };
}

/** Returns whether a restore has to stop at the end of a branch. Otherwise it requires consent for any damage there. */
function needsCutoff(branch: Branch): boolean {
  const { state, copy, logsFrom } = branch;
  if (hasLaterSnapshot(branch)) return true;
  if (!logsFrom) return false;
  const { logs } = copy.inventory;
  const isUsableAlone = logs.length > 0 && logs.every(({ end }) => end !== 'damaged');
  return isUsableAlone || hasLaterSnapshot({ ...logsFrom, state });
}

/** Returns the snapshots and the logs of a branch, which may be those of two servers. */
export function filesOf({ source, logsFrom }: Branch<Pick<Server, 'source'> & Source>): DataSource {
  if (!logsFrom) return source;
  const origins = { data: source, datalog: logsFrom.source };
  return {
    files: { data: source.files.data, datalog: logsFrom.source.files.datalog },
    read: (folder, name) => origins[folder].read(folder, name),
  };
}

/** Returns the flags that select a history. A single source is read from its newest snapshot, unless they say more. */
function formatChoice(branch: Branch<Server & Source>, needsSnapshot: boolean): string {
  const { flags, source, state, logsFrom } = branch;
  if (!needsSnapshot) return formatFlags(flags);
  const confirmation = source.files.datalog.size === 0 ? flags : [];
  const before = hasLaterSnapshot(branch) ? ['--before', formatHex(state.zxid + 1n)] : [];
  return formatFlags([...flags, ...confirmation, ...(logsFrom?.flags ?? []), ...before]);
}
