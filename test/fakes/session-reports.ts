/**
 * Formats the responses to `cons`, `dump` and `wchc` as ZooKeeper 3.9 does in `ServerCnxn`, `SessionTrackerImpl`,
 * `DataTree` and `WatchesReport`.
 */

/** A session as the servers know it. */
export interface FakeClient {
  readonly id: string;
  /** `ip:port`; null while it has no connection. */
  readonly address: string | null;
  /** Client port of the server it is connected to. */
  readonly serverPort: number;
  readonly establishedAtMs: number;
  readonly timeoutMs: number;
  readonly ephemerals: readonly string[];
  readonly watched: readonly string[];
}

export type SessionWord = 'cons' | 'dump' | 'wchc';

export const isSessionWord = (word: string): word is SessionWord => ['cons', 'dump', 'wchc'].includes(word);

/**
 * Returns the response of the server with this client port. It lists all sessions, but only its own connections and
 * watches. The leader also reports when each session expires.
 */
export function formatSessionReport(
  word: SessionWord,
  clients: readonly FakeClient[],
  { port, leads }: { readonly port: number; readonly leads: boolean },
): string {
  const own = clients.filter(({ address, serverPort }) => address !== null && serverPort === port);
  if (word === 'cons') return [...own.map(connection), ' /127.0.0.1:39999[0](queued=0,recved=1,sent=0)', ''].join('\n');
  if (word === 'wchc')
    return own.flatMap(({ id, watched }) => (watched.length === 0 ? [] : [id, ...watched.map(indented)])).join('\n');
  const holders = clients.filter(({ ephemerals }) => ephemerals.length > 0);
  return [
    'SessionTracker dump:',
    leads ? `Session Sets (${clients.length})/(${clients.length}):` : `Global Sessions(${clients.length}):`,
    ...clients.flatMap(({ id, timeoutMs }) =>
      leads ? [`1 expire at ${javaDate(Date.now() + timeoutMs)}:`, indented(id)] : [`${id}\t${timeoutMs}ms`],
    ),
    'ephemeral nodes dump:',
    `Sessions with Ephemerals (${holders.length}):`,
    ...holders.flatMap(({ id, ephemerals }) => [`${id}:`, ...ephemerals.map(indented)]),
    'Connections dump:',
    'Connections Sets (0)/(0):',
    '',
  ].join('\n');
}

/** Returns the number of watches on the server with this client port. */
export const countWatches = (clients: readonly FakeClient[], port: number): number =>
  clients.filter(({ address, serverPort }) => address !== null && serverPort === port).flatMap(({ watched }) => watched)
    .length;

const indented = (text: string): string => `\t${text}`;

const connection = ({ id, address, timeoutMs, establishedAtMs }: FakeClient): string =>
  ` /${address}[1](queued=0,recved=4,sent=4,sid=${id},lop=PING,est=${establishedAtMs},to=${timeoutMs},lcxid=0x1,lzxid=0x1,lresp=1,llat=0,minlat=0,avglat=0,maxlat=1)`;

/** As `Date.toString` of Java. */
const javaDate = (timeMs: number): string => {
  const [day, date, month, year, time] = new Date(timeMs).toUTCString().replace(',', '').split(' ');
  return `${day} ${month} ${date} ${time} UTC ${year}`;
};
