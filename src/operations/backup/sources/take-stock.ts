/** Reads what the files of servers contain, and chooses among several servers. */
import { ZkdError } from '../../../errors.js';
import { step } from '../../../runtime/step-observer.js';
import { asShellWord } from '../../../runtime/text/encode-text.js';
import {
  describeCopy,
  FOLDERS,
  formatEmptySnapshot,
  hasLaterSnapshot,
  isLoadable,
  logsIn,
  maxZxid,
  readInventory,
  Stock,
  zxidsOf,
  type Copy,
  type Inventory,
  type LoadableCopy,
  type Source,
} from '../../../zookeeper/files/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import { withProgress, type DataSource, type ReadContext } from './data-source.js';

export interface Server {
  /** The flags that select only this server. */
  readonly flags: readonly string[];
  readonly source: DataSource;
}

type ServerCopy = Copy<Server & Source>;

const EMPTY_SNAPSHOT_NAME = 'snapshot.0';

function inventoryOf(source: DataSource): Promise<Inventory> {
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

/** Adds the snapshot with which a server starts for the first time. */
export function withEmptySnapshot(source: DataSource): DataSource {
  const snapshot = formatEmptySnapshot();
  return {
    ...source,
    files: { ...source.files, data: new Map([...source.files.data, [EMPTY_SNAPSHOT_NAME, snapshot.length]]) },
    async *read(folder, name) {
      yield* name === EMPTY_SNAPSHOT_NAME ? [snapshot] : source.read(folder, name);
    },
  };
}

/** Reads all files of the servers. Unless `needsSnapshot` is set, logs count even if no snapshot precedes them. */
export function compareCopies<S extends Server>(
  servers: readonly S[],
  needsSnapshot: boolean,
  context: ReadContext,
): Promise<Stock<S & Source>> {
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
    return new Stock(sources);
  });
}

/** Adds an entry for a snapshot just before the oldest log, if there is no snapshot. */
function assumeSnapshot(inventory: Inventory): Inventory {
  const [oldest] = inventory.logs.flatMap(({ ranges }) => ranges);
  if (!oldest || inventory.snapshots.length > 0) return inventory;
  const zxid = oldest.first - 1n;
  return { ...inventory, snapshots: [{ name: '', zxid, maxZxid: zxid, lastChange: 0n, isIntact: true }] };
}

const formatFlags = (flags: readonly string[]): string => flags.map(asShellWord).join(' ');

/** Returns the best copy of each history. Among equal copies, one whose files can all be loaded wins. */
function findHistories<S extends Server & Source>(stock: Stock<S>): LoadableCopy<S>[] {
  const isFaulty = ({ inventory, state }: ServerCopy): boolean =>
    inventory.logs.length === 0 ||
    inventory.logs.some(({ end }) => end === 'damaged') ||
    maxZxid(zxidsOf(inventory)) > (state?.zxid ?? 0n);
  return stock.findBest(stock.copies.toSorted((a, b) => Number(isFaulty(a)) - Number(isFaulty(b))));
}

/** Returns a line for each server, which says what it has and how that compares with the best one. */
export function listServers<S extends Server & Source>(stock: Stock<S>): string[] {
  const histories = findHistories(stock);
  const compare = (copy: Copy<S>): string => {
    const [best, ...others] = histories;
    if (!best) return '';
    if (others.length > 0) return histories.some((each) => each === copy) ? ' (the best of its history)' : '';
    if (copy === best) return ' (the best)';
    const missing = stock.findMissingChange(best.state, copy);
    return missing === undefined ? '' : ` (has writes up to ${formatHex(missing)} that the best one does not have)`;
  };
  return stock.copies.map((copy) => `  ${formatFlags(copy.flags)}: ${describeCopy(copy)}${compare(copy)}`);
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
  const stock = await compareCopies(servers, needsSnapshot, context);
  const lines = listServers(stock);
  const histories = findHistories(stock);
  const [best] = histories;
  if (!best)
    throw new ZkdError('refused', ['None of the servers has data that can be loaded:', ...lines].join('\n'), {
      suggestions: ['Pass the dataDir and the dataLogDir of each server, or use a backup'],
    });
  if (histories.length > 1) {
    const choices = histories.map((copy) => formatChoice(copy, needsSnapshot));
    const heading = 'The servers have different histories, and each history has writes that the others are missing:';
    throw new ZkdError('refused', [heading, ...lines].join('\n'), {
      suggestions: choices.map((choice) => `Run the same command with only this source: ${choice}`),
      details: { choices },
    });
  }
  const isComplete = stock.copies.every((copy) => stock.findMissingChange(best.state, copy) === undefined);
  const outcome = isComplete ? 'which has all writes of the others' : 'although other files have more writes';
  context.observer.warn([`Using ${formatFlags(best.flags)}, ${outcome}:`, ...lines].join('\n'));
  const knownZxid = maxZxid(stock.copies.flatMap(({ inventory }) => zxidsOf(inventory)));
  const endsAt = hasLaterSnapshot(best) ? best.state.zxid : undefined;
  return { ...best, source: { ...best.source, knownZxid, endsAt } };
}

/** Returns the flags that select a history. A single source is read from its newest snapshot, unless they say more. */
function formatChoice(copy: LoadableCopy<Server & Source>, needsSnapshot: boolean): string {
  const { flags, source, state } = copy;
  if (!needsSnapshot) return formatFlags(flags);
  const confirmation = source.files.datalog.size === 0 ? flags : [];
  const before = hasLaterSnapshot(copy) ? ['--before', formatHex(state.zxid + 1n)] : [];
  return formatFlags([...flags, ...confirmation, ...before]);
}
