import { string as stringArg } from '@oclif/core/args';
import { dryRunFlag, ignoredYesFlag } from '../../cli/flags/confirm.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { ephemeralsFlag, pathArgument, readOnlyFlag } from '../../cli/flags/znode.js';
import { formatNodeCount, trackNodes } from '../../cli/terminal/node-progress.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { hasCode, messageOf, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { checkReplaceable, isFolderError, replaceFile, type ReplaceOptions } from '../../runtime/replace-file.js';
import { exportTree, type ExportResult } from '../../znodes/index.js';

interface ExportCommandResult extends ExportResult {
  readonly file: string | null;
  readonly dryRun: boolean;
}

type ExportTo = (write: (text: string) => Promise<void>) => Promise<ExportResult>;

export default class ZnodeExport extends SessionCommand<ExportCommandResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override changes = ['file'];
  static override changesOnlyFiles = true;
  static override summary = 'Export a tree to a file.';
  static override description = `Writes JSON Lines: a header, one line for each node with its data (text or base64), ACL, kind and versions, and a last line with the number of nodes and the newest change. See docs/export-format.md.
Without FILE, or with "-", the export goes to stdout. FILE appears only when the export is complete, and only you can read it. With --dry-run, the tree is read and FILE is not written.
An export is not a snapshot: changes made during the export may be in it or not. Ephemeral nodes are included only with --ephemerals, and ZooKeeper's own nodes never. Memory use does not grow with the tree.
Nodes that you may not read are listed at the end (exit code 9); everything else is in the file.
Servers 3.8 and 3.9 do not tell clients which nodes are container or TTL nodes; in the file, these are persistent.`;
  static override examples = [
    { description: 'To a file', command: '<%= config.bin %> znode export /app app.jsonl' },
    { description: 'Through a pipe', command: '<%= config.bin %> znode export /app | gzip > app.jsonl.gz' },
  ];
  static override args = {
    ...pathArgument,
    file: stringArg({ description: 'File to write; by default stdout.', ignoreStdin: true }),
  };
  static override flags = {
    ...ephemeralsFlag('Export ephemeral nodes, too.'),
    ...readOnlyFlag,
    ...dryRunFlag,
    ...ignoredYesFlag,
    ...superUserFlag,
  };

  #hasFile = false;

  /** Whether the export goes to a file. An export to stdout changes nothing. */
  protected override get isChanging(): boolean {
    return this.#hasFile;
  }

  async run(): Promise<ExportCommandResult> {
    const { args, flags } = await this.parse(ZnodeExport);
    const { path } = args;
    const file = args.file === '-' ? undefined : args.file;
    this.#hasFile = file !== undefined;
    if (file === undefined && this.jsonEnabled()) {
      throw new ZkdError(
        'usage',
        '--json requires a FILE for the export, because the JSON result is written to stdout',
      );
    }
    const { ephemerals } = flags;
    const outputClosed = new AbortController();
    const exportTo: ExportTo = (write) =>
      this.inSession(flags, async (session, interrupted, connection) => {
        const { onProgress, done } = trackNodes(await this.progress(), `Export ${path}`);
        const signal = AbortSignal.any([interrupted, outputClosed.signal]);
        const exported = await exportTree(session, path, write, {
          ephemerals,
          signal,
          readZxid: () => connection.readZxid(signal),
          onProgress: ({ nodes }) => onProgress(nodes),
        });
        done();
        return exported;
      });
    if (file === undefined) return this.#exportToStdout(exportTo, outputClosed);
    const result = await this.#exportToFile(file, exportTo);
    const verb = this.isDryRun ? 'would be written to' : 'in';
    this.summarize(`${path}: ${formatNodeCount(result.nodes)}, ${result.bytes} bytes of data ${verb} ${file}`);
    return { ...result, file, dryRun: this.isDryRun };
  }

  /** Writes the export to stdout. Aborts `outputClosed`, which stops the export, if stdout is closed early. */
  async #exportToStdout(exportTo: ExportTo, outputClosed: AbortController): Promise<ExportCommandResult> {
    const write = async (text: string): Promise<void> => {
      const isOutputOpen = await this.writeFile(text);
      if (!isOutputOpen) outputClosed.abort();
    };
    try {
      const result = await exportTo(write);
      return { ...result, file: null, dryRun: false };
    } catch (error) {
      if (outputClosed.signal.aborted) return {} as ExportCommandResult;
      throw error;
    }
  }

  #exportToFile(file: string, exportTo: ExportTo): Promise<ExportResult> {
    const replacement: ReplaceOptions = {
      temporaryPathOf: (target) => `${target}.part`,
      toWriteError: (...failure) => writeError(file, ...failure),
    };
    return this.execute({
      preview: async () => {
        await checkReplaceable(file, replacement);
        return exportTo(() => Promise.resolve());
      },
      apply: async () => {
        const result = await replaceFile(file, replacement, (write) =>
          exportTo(write).catch((error: unknown) => {
            // After a partial failure, the file keeps the znodes that could be read.
            if (hasCode(error, 'partial')) return error as ZkdError;
            throw error;
          }),
        );
        if (result instanceof ZkdError) throw result;
        return result;
      },
    });
  }
}

function writeError(file: string, error: unknown, step: 'open' | 'write'): ZkdError {
  if (step === 'write') return new ZkdError('failure', `Cannot write ${file}: ${messageOf(error)}`, { cause: error });
  const reason = isFolderError(error) ? `"${file}" is a folder` : messageOf(error);
  return new ZkdError('usage', `The file cannot be written: ${reason}`);
}
