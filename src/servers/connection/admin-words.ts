/**
 * Converts the responses of ZooKeeper's AdminServer to the format of four-letter words, so that one parser reads both.
 */
import { formatHex } from '../../zookeeper/index.js';

type Fields = Readonly<Record<string, unknown>>;

/** Returns the JSON text of `/commands/COMMAND`. */
export type AdminCommand = (command: string) => Promise<string>;

/** Parses a response. Long integers are read as strings, because session ids do not fit into a number. */
function parse(text: string): Fields {
  const withQuotedIds = text.replace(/"(?:[^"\\]|\\.)*"?|(?<![\d.])-?\d{15,}(?![\d.eE])/g, (token) =>
    token.startsWith('"') ? token : `"${token}"`,
  );
  const { error, command, ...fields } = JSON.parse(withQuotedIds) as Fields;
  if (typeof error === 'string') throw new Error(error);
  if (command === undefined) throw new Error('it is not an AdminServer');
  return fields;
}

const toSessionId = (decimal: unknown): string => formatHex(BigInt(String(decimal)));
const entriesOf = (value: unknown): [string, unknown][] => Object.entries(value ?? {});
const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);
const toCamelCase = (key: string): string => key.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
const formatPathsBySession = (value: unknown, suffix: string): string[] =>
  entriesOf(value).flatMap(([id, paths]) => [
    `${toSessionId(id)}${suffix}`,
    ...listOf(paths).map((path) => `\t${String(path)}`),
  ]);

/** Maps the field names in `cons` to those of the AdminServer. */
const CONNECTION_FIELDS = {
  queued: 'outstanding_requests',
  recved: 'packets_received',
  lop: 'last_operation',
  est: 'established',
  to: 'session_timeout',
  llat: 'last_latency',
};

function formatConnection(fields: Fields): string {
  const pairs = Object.entries(CONNECTION_FIELDS).map(([name, field]) => `${name}=${String(fields[field])}`);
  return `${String(fields['remote_socket_address'])}[1](sid=${toSessionId(fields['session_id'] ?? 0)},${pairs.join()})`;
}

const TRANSLATORS: Readonly<Record<string, (read: (command: string) => Promise<Fields>) => Promise<string[]>>> = {
  mntr: async (read) => entriesOf(await read('monitor')).map(([key, value]) => `zk_${key}\t${String(value)}`),
  envi: async (read) => entriesOf(await read('environment')).map((entry) => entry.join('=')),
  wchc: async (read) => formatPathsBySession((await read('watches'))['session_id_to_watched_paths'], ''),
  cons: async (read) => (Object.values(await read('connections')).flatMap(listOf) as Fields[]).map(formatConnection),
  async dump(read) {
    const { expiry_time_to_session_ids: sessions, session_id_to_ephemeral_paths: paths } = await read('dump');
    return [
      ...entriesOf(sessions).flatMap(([, ids]) => listOf(ids).map(toSessionId)),
      'ephemeral nodes dump:',
      ...formatPathsBySession(paths, ':'),
    ];
  },
  async conf(read) {
    const [settings, { current_config: voters }] = await Promise.all([read('configuration'), read('voting_view')]);
    return [
      ...entriesOf(settings).map(([key, value]) => `${toCamelCase(key)}=${String(value)}`),
      ...entriesOf(voters).map(([id]) => `server.${id}=participant`),
    ];
  },
};

/** Returns the mode of the server, and the counter that `srvr` calls "Received". */
export async function readAdminStatus(admin: AdminCommand): Promise<{ mode: string; received: number }> {
  const statistics = parse(await admin('server_stats'))['server_stats'] as Fields | undefined;
  return { mode: String(statistics?.['server_state']), received: Number(statistics?.['packets_received']) };
}

export const hasAdminCommand = (word: string): boolean => Object.hasOwn(TRANSLATORS, word);

/** Returns the AdminServer's equivalent of a four-letter word's response, or undefined if it has none. */
export async function queryAdmin(admin: AdminCommand, word: string): Promise<string | undefined> {
  const read = async (command: string): Promise<Fields> => parse(await admin(command));
  const lines = await TRANSLATORS[word]?.(read);
  return lines?.join('\n');
}
