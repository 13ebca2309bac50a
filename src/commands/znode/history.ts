import { boolean } from '@oclif/core/flags';
import {
  chooseUndo,
  formatStamp,
  History,
  openData,
  withProgress,
  type DataOrigin,
  type DataSource,
  type HistoryEntry,
  type LogFault,
} from '../../backup/index.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { filesFlags, ensembleOrigin, dataOriginOf } from '../../cli/flags/cluster/data-origin.js';
import { logPointFlag } from '../../cli/flags/cluster/log-point.js';
import { pathArgument } from '../../cli/flags/znode/znode.js';
import { historyDocument, renderHistory, type HistoryDocument } from '../../cli/render/history.js';
import { renderUndo } from '../../cli/render/undo.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { readOwners } from '../../sessions/index.js';
import type { Streamed } from '../../cli/output/output.js';
import { findEnsembleWithFiles } from '../../cli/target/find-ensemble.js';
import { connectStringOf } from '../../cli/target/target.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { formatCount } from '../../runtime/text/plural.js';

const PROGRESS_INTERVAL_MS = 3000;

export default class ZnodeHistory extends SessionCommand<Streamed> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'refused'];
  static override summary = 'Show who created, changed and deleted a znode, and when.';
  static override description = `Reads the members' transaction logs and prints one line for each change, oldest first. With --recursive, it also suggests the "znode restore" command that undoes a deletion.

TIME is an ISO 8601 time, or a duration such as 10m (ten minutes ago).`;
  static override examples = [
    {
      description: 'Show what happened to a tree in the last hour',
      command: '<%= config.bin %> znode history /app --recursive --since 1h',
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
  };
  protected override isStream = true;

  async run(): Promise<Streamed> {
    const { args, flags } = await this.parse(ZnodeHistory);
    const { origin, chroot } = await this.#findLogs(dataOriginOf(flags));
    const history = new History({ ...flags, path: args.path, chroot });
    const signal = this.interruption();
    const context = {
      signal,
      observer: await this.output.observer(),
      probe: this.context.queryServer,
      openEngine: () => this.engine(flags),
    };
    await withCleanUp(async (defer) => {
      const ownerLookup = 'cluster' in origin ? this.withLookup(flags, (lookup) => readOwners(lookup, [])) : undefined;
      const [{ source }, owners] = await Promise.all([
        openData(origin, ['datalog'], { ...context, defer }),
        ownerLookup?.catch(ignoreError('The history can be listed without the owners of the sessions')),
      ]);
      (await this.output.progress()).close();
      const isComplete = await this.#printHistory(
        history,
        withProgress(source, signal, this.#createProgressPrinter()),
        (entry) => historyDocument(entry, flags.data, owners),
      );
      if (isComplete && 'cluster' in origin) this.#suggestUndo(history, args.path);
    });
    return {};
  }

  /** Files that the user names say nothing about a target, so its chroot applies only to the ensemble's own logs. */
  async #findLogs(files: DataOrigin | undefined): Promise<{ origin: DataOrigin; chroot?: string }> {
    if (files) return { origin: files };
    const target = await this.targets.first();
    const origin = ensembleOrigin(target, await findEnsembleWithFiles(target, this.targets.context));
    return { origin, chroot: connectStringOf(target)?.chroot ?? undefined };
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
      this.setExitCode('partial');
    };
    const lineOf = (document: HistoryDocument): string =>
      this.output.wrap(renderHistory(document, this.output.style.stdout));
    for await (const entries of history.read(source, onFault)) {
      count += entries.length;
      if (!(await this.output.writeParts(entries.map(describe), lineOf))) return false;
    }
    const { first, last } = history;
    if (first && history.startsBeforeLogs)
      this.output.printWarning(`The logs start after --since, so changes before ${formatStamp(first)} are not listed`);
    const range = first && last ? `range from ${formatStamp(first)} to ${formatStamp(last)}` : 'are empty';
    this.output.printInfo(`${formatCount(count, 'change')}. The logs ${range}`);
    return true;
  }

  #suggestUndo({ deletions }: History, path: string): void {
    const choice = chooseUndo(deletions);
    if (!choice || this.output.isJson) return;
    const { notes, next } = renderUndo(choice, path);
    for (const note of this.output.suggestions.render(notes)) this.output.printInfo(note);
    if (next) this.output.suggestNext(next);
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
