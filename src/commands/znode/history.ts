import { boolean } from '@oclif/core/flags';
import { setExitCode } from '../../cli/exit-code.js';
import {
  History,
  listUndoSuggestions,
  type HistoryEntry,
  type UndoSuggestion,
} from '../../operations/history/index.js';
import {
  formatStamp,
  openMemberLogs,
  openReachableLogs,
  withProgress,
  type DataOrigin,
  type DataSource,
  type LiveOrigin,
  type LogFault,
  type SourceContext,
} from '../../operations/data/index.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { filesFlags, dataOriginOf, formatOriginFlags } from '../../cli/flags/cluster/data-origin.js';
import { logPointFlag } from '../../cli/flags/cluster/log-point.js';
import { logsOfMemberFlag } from '../../cli/flags/cluster/member.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { pathArgument } from '../../cli/flags/znode/znode.js';
import {
  createHistoryRenderer,
  historyDocument,
  renderHistory,
  type HistoryDocument,
} from '../../cli/render/undo/history.js';
import { suggestChangeUndo, suggestRunUndo } from '../../cli/render/undo/undo-change.js';
import { renderUndo, type UndoContext } from '../../cli/render/undo/undo.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import type { Owner, Owners, SessionlessLookupContext } from '../../servers/sessions/index.js';
import type { Streamed } from '../../cli/output/output.js';
import { findEnsembleWithFiles } from '../../cli/target/find-ensemble.js';
import { liveOrigin, readLiveOwners } from '../../cli/target/live-origin.js';
import { isExternal } from '../../cli/target/selection.js';
import { formatCount } from '../../runtime/text/plural.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { isWithin, relativePath } from '../../znodes/index.js';

interface UndoRequest {
  readonly path: string;
  /** The files that the user has named. */
  readonly files: DataOrigin | undefined;
  /** The known clients of the sessions that have written znodes. */
  readonly writers: ReadonlyMap<string, Owner>;
}

type LogOpener = (context: SourceContext) => Promise<DataSource>;

const PROGRESS_INTERVAL_MS = 3000;
const SELECT_TARGET = 'To choose the ZooKeeper that the restore changes, add --cluster, --connect, --docker or --kube.';

function describeLogs({ first, last }: History): string {
  if (!first) return 'The logs are empty';
  const start = new Date(first.timeMs).toISOString();
  return last ? `The logs cover ${start} to ${new Date(last.timeMs).toISOString()}` : `The logs start at ${start}`;
}

export default class ZnodeHistory extends SessionCommand<Streamed> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override summary = 'Show who created, changed and deleted a znode, and when.';
  static override description = `Reads the members' transaction logs and prints one line for each change, oldest first. It ends with the "znode restore" commands that undo the last run of writes, a deletion, and the last changes of data and of ACLs. Without a quorum, it reads the most complete logs that it can reach, and exits with 9.

TIME is an ISO 8601 time, or a duration such as 10m (ten minutes ago).`;
  static override examples = [
    {
      description: 'Show what happened to a tree in the last hour',
      command: '<%= config.bin %> znode history /app --recursive --since 1h',
    },
    {
      description: 'Find out who has deleted a tree on Kubernetes',
      command: '<%= config.bin %> znode history /app --recursive --kube prod/zk',
    },
    {
      description: 'Show every value that a znode has had',
      command: '<%= config.bin %> znode history /app/config --data',
    },
  ];
  static override args = pathArgument;
  static override flags = {
    recursive: boolean({ char: 'r', aliases: ['R'], summary: 'Include all znodes below PATH.' }),
    since: logPointFlag({ summary: 'Start at this zxid or time.' }),
    until: logPointFlag({ summary: 'Stop at this zxid or time.' }),
    data: boolean({ summary: 'Show the values and ACLs that were written.' }),
    ...filesFlags,
    ...advanced(logsOfMemberFlag),
  };
  protected override isStream = true;

  async run(): Promise<Streamed> {
    const { args, flags } = await this.parse(ZnodeHistory);
    const files = dataOriginOf(flags);
    const member = flags['from-member'];
    const openLogs = await this.#findLogs(files, member);
    // Files that the user names say nothing about a target, so its chroot applies only to the servers' own logs.
    const chroot = files ? undefined : (this.targets.selection.chroot ?? undefined);
    const history = new History({ ...flags, path: args.path, chroot });
    const signal = this.interruption();
    const context = {
      signal,
      observer: await this.output.observer(),
      probe: this.context.queryServer,
      openEngine: () => this.engine(),
    };
    await withCleanUp(async (defer) => {
      const ownerWarnings = new Set<string>();
      const [source, owners] = await Promise.all([
        openLogs({ ...context, defer }),
        files ? undefined : this.#readOwners(ownerWarnings),
      ]);
      (await this.output.progress()).close();
      if (source.isUnconfirmed) setExitCode('partial');
      const writers = new Map<string, Owner>();
      const describe = (entry: HistoryEntry): HistoryDocument => {
        const document = historyDocument(entry, flags.data, owners);
        const { cause, session, owner } = document;
        if (cause !== 'session-end' && owner) writers.set(session, owner);
        return document;
      };
      const trackedSource = withProgress(source, signal, this.#createProgressPrinter());
      const isComplete = await this.#printHistory(history, trackedSource, describe);
      if (!isComplete) return;
      // The client of a closed session is unknown in any case.
      const hasUnknownClient = [...history.openSessions].some((session) => !owners?.view.connections.has(session));
      if (hasUnknownClient) for (const text of ownerWarnings) this.output.printWarning(text);
      // The ensemble may never have had the changes in the logs of one member.
      if (member === undefined) this.#suggestUndo(history, { path: args.path, files, writers });
    });
    return {};
  }

  async #findLogs(files: DataOrigin | undefined, member: number | undefined): Promise<LogOpener> {
    if (files) return (context) => openReachableLogs(files, context);
    const origin = await this.#findLiveOrigin();
    if (member === undefined) return (context) => openReachableLogs(origin, context);
    return (context) => openMemberLogs(origin, member, context);
  }

  async #findLiveOrigin(): Promise<LiveOrigin> {
    const cluster = await findEnsembleWithFiles(await this.targets.first(), this.targets.context);
    const inspectorOptions = this.lookups.inspectorOptions("Cannot find the servers' containers");
    return liveOrigin(cluster, () => this.sessions.connection(), inspectorOptions);
  }

  async #readOwners(warnings: Set<string>): Promise<Owners | undefined> {
    const warn = (text: string): void => void warnings.add(text);
    // Without a quorum, a session would delay the history by the whole timeout.
    const createLookup = async (): Promise<SessionlessLookupContext> => ({
      ...this.lookups.inspectorOptions("Cannot identify the clients' containers"),
      connection: await this.sessions.connection(),
      signal: this.interruption(),
      onPartial: () => setExitCode('partial'),
    });
    return readLiveOwners(await this.targets.first(), (work) => createLookup().then(work), warn);
  }

  /** Prints the changes and a summary. Returns false if stdout was closed before the end. */
  async #printHistory(
    history: History,
    source: DataSource,
    describe: (entry: HistoryEntry) => HistoryDocument,
  ): Promise<boolean> {
    let count = 0;
    const onFault = ({ kind, message }: LogFault): void => {
      if (kind !== 'loss') return this.output.printWarning(message);
      this.output.printError(`The history is incomplete: ${message}`);
      setExitCode('partial');
    };
    const { style, width } = this.output.layout;
    const renderForTerminal = createHistoryRenderer(style);
    const linesOf = (document: HistoryDocument): string | string[] =>
      width === Infinity
        ? renderHistory(document, style)
        : renderForTerminal(document).map((line) => this.output.wrap(line));
    for await (const entries of history.read(source, onFault)) {
      count += entries.length;
      if (!(await this.output.writeParts(entries.map(describe), linesOf))) return false;
    }
    const { first } = history;
    if (first && history.startsBeforeLogs)
      this.output.printWarning(`The logs start after --since, so changes before ${formatStamp(first)} are not listed`);
    this.output.printInfo(`${formatCount(count, 'change')}. ${describeLogs(history)}`);
    return true;
  }

  #suggestUndo(history: History, { path, files, writers }: UndoRequest): void {
    if (this.output.isJson) return;
    if (history.hasDeleteBehindDamage)
      this.output.printInfo('The deletions behind the damage cannot be undone from these files.');
    const suggestions = listUndoSuggestions(history);
    if (suggestions.length === 0) return;
    // The paths in named files are absolute, but "znode restore" works below the target's chroot.
    const chroot = files ? (this.targets.selection.chroot ?? '/') : '/';
    if (!isWithin(chroot, path)) {
      this.output.printInfo(`To get the command for an undo, select the servers without the chroot ${chroot}`);
      return;
    }
    const fileFlags = files ? formatOriginFlags(files) : [];
    const { selection } = this.targets;
    if (files && selection.cluster === undefined && !isExternal(selection)) this.output.printInfo(SELECT_TARGET);
    const context = { path: relativePath(chroot, path), fileFlags, owners: writers };
    for (const suggestion of suggestions) this.#printSuggestion(suggestion, chroot, context);
  }

  #printSuggestion(suggestion: UndoSuggestion, chroot: string, context: UndoContext): void {
    if (suggestion.kind === 'deletion') {
      const { notes, next } = renderUndo(suggestion.choice, context);
      this.#printNotes(notes);
      if (next) this.output.suggestNext(next);
      return;
    }
    const { area } = suggestion.writes;
    if (!isWithin(chroot, area)) return;
    const restore = { ...context, path: relativePath(chroot, area) };
    const notes =
      suggestion.kind === 'run'
        ? suggestRunUndo(suggestion.writes, restore)
        : suggestChangeUndo(suggestion.writes, restore);
    this.#printNotes(notes);
  }

  #printNotes(notes: readonly Suggestion[]): void {
    for (const note of this.output.suggestions.render(notes)) this.output.printInfo(note);
  }

  /** Returns a callback that prints progress as plain lines, because a redrawn display would mix with the result. */
  #createProgressPrinter(): (note: string) => void {
    let printedAt = performance.now();
    return (note) => {
      if (performance.now() - printedAt < PROGRESS_INTERVAL_MS) return;
      printedAt = performance.now();
      this.output.printInfo(note);
    };
  }
}
