/** Reads logs that the user has saved, and decides which program wrote each of them. */
import {
  analyzeClientLog,
  isClientLog,
  isFromClientLibrary,
  withLibraryFrames,
  type ClientLog,
} from '../../servers/client-log/index.js';
import type { InputChunks } from '../../runtime/streams/open-input.js';
import { refineFindings } from '../../servers/server-log/catalog/index.js';
import {
  analyzeLog,
  mentionsServer,
  readSavedLog,
  type LogAnalysis,
  type LogFinding,
  type SavedSource,
} from '../../servers/server-log/index.js';

export interface SavedLog {
  /** The name of the file, or of the pod or container if the file has the logs of several. */
  readonly name: string;
  /** The server ids in the log. There are several if logs were joined without prefixes, or if the id was changed. */
  readonly memberIds: readonly number[];
  /**
   * Who wrote the log: a server, something that starts one (Java, a script or systemd), or a program that zkd does not
   * recognize. An excerpt of a server's log can be unrecognizable too.
   */
  readonly author: 'server' | 'launcher' | 'unknown';
  readonly analysis: LogAnalysis;
  readonly hasTimeZone: boolean;
}

export interface SavedLogs {
  readonly servers: readonly SavedLog[];
  readonly clients: readonly ClientLog[];
}

/** With these faults, Java or the start script fails before ZooKeeper has logged a line. */
const EARLY_FAULTS: readonly LogFinding['kind'][] = ['java-options', 'memory-full', 'permissions'];
const SERVER_NAME = /zk|zoo|keeper/i;

/** Returns one log for each source in the files. Rejects with `usage` if a file is unreadable, empty or not text. */
export async function examineSavedLogs(files: readonly string[], stdin: InputChunks): Promise<SavedLogs> {
  const servers: SavedLog[] = [];
  const clients: ClientLog[] = [];
  for (const file of new Set(files)) {
    const sources = await readSavedLog(file, { stdin });
    const routed = sources.map((source) => routeSource(source, sources.length === 1));
    const logs = routed.flatMap(({ server }) => server ?? []);
    const clientLogs = routed.flatMap(({ client }) => client ?? []);
    clients.push(...clientLogs);
    // If a file has the logs of several services, those that have nothing to do with ZooKeeper are skipped.
    const related = logs.filter(({ author }) => author !== 'unknown');
    servers.push(...(related.length + clientLogs.length > 0 ? related : logs));
  }
  return { servers, clients };
}

/** An application with an embedded server, such as Solr, writes the logs of both a server and a client. */
function routeSource(
  source: SavedSource,
  isAlone: boolean,
): { readonly server?: SavedLog; readonly client?: ClientLog } {
  const { name, lines, hasTimeZone } = source;
  const server = examineSource(source, isAlone);
  const entries = withLibraryFrames(server.analysis.entries, lines);
  const hasClient = server.author === 'unknown' ? isClientLog(entries) : entries.some(isFromClientLibrary);
  if (!hasClient) return { server };
  const client = { name, hasTimeZone, analysis: analyzeClientLog(entries) };
  return server.author === 'server' ? { server, client } : { client };
}

function examineSource(source: SavedSource, isAlone: boolean): SavedLog {
  const { name, lines, memberIds, hasTimeZone } = source;
  const analysis = refineFindings(analyzeLog(lines));
  return { name, memberIds, hasTimeZone, analysis, author: findAuthor(source, analysis, isAlone) };
}

function findAuthor(source: SavedSource, { findings }: LogAnalysis, isAlone: boolean): SavedLog['author'] {
  if (source.isZooKeeper || source.memberIds.length > 0) return 'server';
  if (source.lines.some(({ line }) => mentionsServer(line))) return 'launcher';
  const mayBeServer = isAlone || SERVER_NAME.test(source.name);
  return mayBeServer && findings.some(({ kind }) => EARLY_FAULTS.includes(kind)) ? 'launcher' : 'unknown';
}
