/** Prints a line for each change of the holder or leader, for `lock watch` and `leader watch`. */
import type { LookupContext } from '../../servers/sessions/index.js';
import { loadInspection, type Contender } from '../../services/recipes/index.js';
import type { Lookups } from '../base/lookups.js';
import type { Sessions } from '../base/sessions.js';
import type { Output } from '../output/output.js';
import { describeContender } from '../render/sessions/contender.js';
import { warnIfChrootIsMissing } from '../target/missing-chroot.js';
import type { Style } from '../terminal/style.js';

interface HolderWatch {
  readonly path: string;
  readonly topic: 'lock' | 'election';
  /** The word to print for each type of event. */
  readonly labels: { readonly acquired: string; readonly released: string };
}

interface WatchContext {
  readonly sessions: Sessions;
  readonly lookups: Lookups;
  readonly output: Output;
  readonly signal: AbortSignal;
}

export async function printHolderChanges(
  { path, topic, labels }: HolderWatch,
  { sessions, lookups, output, signal }: WatchContext,
): Promise<void> {
  const openLookup = async (): Promise<LookupContext> => {
    const isFirst = !sessions.hasConnected;
    const connected = await sessions.connect();
    if (isFirst && (await connected.session.exists(path)) === null) {
      await warnIfChrootIsMissing(connected.session, output);
      if (path !== '/') output.printInfo(`Watching "${path}", which does not exist yet`);
    }
    return lookups.contextOf(connected);
  };
  const onConnection = (isConnected: boolean): void =>
    output.printInfo(isConnected ? 'Reconnected' : 'The session has ended; opening a new one');
  const { watchHoldersWithOwners } = await loadInspection();
  for await (const { type, time, holder } of watchHoldersWithOwners(path, topic, {
    openLookup,
    signal,
    onConnection,
  })) {
    const toLine = (): string => formatLine(labels[type], time, holder, output.style.stdout);
    if (!(await output.writePart({ type, time, path, holder }, toLine))) break;
  }
}

function formatLine(label: string, time: string, holder: Contender, style: Style): string {
  const { session, mode } = holder;
  const details = style.faint(`  ${mode}, ${session ?? 'no session'}`);
  return `${style.faint(time)} ${label} ${describeContender(holder)}${details}`;
}
