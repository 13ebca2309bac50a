import { string as stringArg } from '@oclif/core/args';
import { string } from '@oclif/core/flags';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { superUserFlag } from '../../cli/flags/target/super-user.js';
import { ephemeralsFlag, pathArgument, readOnlyFlag } from '../../cli/flags/znode/znode.js';
import { formatNodeCount } from '../../cli/terminal/node-progress.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { hasCode, messageOf, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { checkReplaceable, isFolderError, replaceFile, type ReplaceOptions } from '../../runtime/replace-file.js';
import { formatCount } from '../../runtime/text/plural.js';
import {
  exportTree,
  mayBeComplete,
  planFolderExport,
  type ExportResult,
  type FolderExportResult,
} from '../../znodes/index.js';

interface ExportCommandResult extends ExportResult {
  readonly file: string | null;
  readonly dryRun: boolean;
  /** The folder, and the number of its files for each action. Present only with `--dir`. */
  readonly dir?: string;
  readonly files?: FolderExportResult['files'];
}

const MAX_EXPLAINED_FAILURES = 20;

type ExportTo = (write: (text: string) => Promise<void>) => Promise<ExportResult>;

export default class ZnodeExport extends SessionCommand<ExportCommandResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = ['file', 'dir'];
  static override changesOnlyFiles = true;
  static override summary = 'Export a tree to a file or a folder.';
  static override description = `Writes the data and ACL of each znode as JSON Lines, which "znode import" and "znode diff" read. With --dir, it writes one file per znode instead.
An export is not a snapshot: it may or may not include changes that are made while it runs.`;
  static override examples = [
    { description: 'Export to a file', command: '<%= config.bin %> znode export /app app.jsonl' },
    { description: 'Compress the export', command: '<%= config.bin %> znode export /app | gzip > app.jsonl.gz' },
    {
      description: "Download to a folder, like Solr's downconfig",
      command: '<%= config.bin %> znode export /app --dir app',
    },
  ];
  static override args = {
    ...pathArgument,
    file: stringArg({ description: 'File to write. [default: stdout]', ignoreStdin: true }),
  };
  static override flags = {
    dir: string({ helpValue: 'FOLDER', summary: 'Write one file per znode to this folder, without ACLs.' }),
    ...ephemeralsFlag('Include ephemeral znodes.'),
    ...readOnlyFlag,
    ...dryRunFlag,
    ...yesFlag,
    ...superUserFlag,
  };

  #hasFile = false;

  /** Whether the export goes to a file or a folder. An export to stdout changes nothing. */
  protected override get isChanging(): boolean {
    return this.#hasFile;
  }

  async run(): Promise<ExportCommandResult> {
    const { args, flags } = await this.parse(ZnodeExport);
    const { path } = args;
    const file = args.file === '-' ? undefined : args.file;
    const { dir, ephemerals } = flags;
    this.#hasFile = file !== undefined || dir !== undefined;
    if (dir !== undefined && args.file !== undefined) throw new ZkdError('usage', '--dir cannot be used with a FILE');
    if (dir === '') throw new ZkdError('usage', '--dir requires the name of a folder');
    if (dir !== undefined) return this.#exportToFolder(path, dir, ephemerals);
    if (file === undefined && this.output.isJson) {
      throw new ZkdError(
        'usage',
        '--json requires a FILE for the export, because the JSON result is written to stdout',
      );
    }
    const outputClosed = new AbortController();
    const exportTo: ExportTo = (write) =>
      this.sessions.run((session, interrupted, connection) => {
        const signal = AbortSignal.any([interrupted, outputClosed.signal]);
        return exportTree(session, path, write, { ephemerals, signal, readZxid: () => connection.readZxid(signal) });
      });
    if (file === undefined) return this.#exportToStdout(exportTo, outputClosed);
    const result = await this.#exportToFile(file, exportTo);
    this.#summarize(result, file);
    return { ...result, file, dryRun: this.isDryRun };
  }

  async #exportToFolder(root: string, dir: string, ephemerals: boolean): Promise<ExportCommandResult> {
    const result = await this.sessions
      .run(async (session, signal) => {
        const plan = await planFolderExport(session, { root, folder: dir, ephemerals, signal });
        const { overwrites } = plan;
        const question = { text: `Overwrite ${formatCount(overwrites.length, 'file')} in "${dir}"?` };
        return this.execute({
          steps: overwrites.map((file) => `overwrite ${file}`),
          questions: overwrites.length > 0 ? [question] : [],
          preview: () => plan.preview(),
          apply: () => plan.apply(),
        });
      })
      .catch((error: unknown) => {
        this.#warnOfOtherFailures(error);
        throw error;
      });
    this.#summarize(result, dir);
    return { ...result, firstZxid: null, lastZxid: null, newestZxid: null, file: null, dir, dryRun: this.isDryRun };
  }

  /** Prints why znodes are missing from the folder. The error itself explains only the first one. */
  #warnOfOtherFailures(error: unknown): void {
    if (!hasCode(error, 'partial') || this.output.isJson) return;
    const failures = (error as ZkdError).details['failed'] as readonly { readonly message: string }[];
    for (const { message } of failures.slice(1, MAX_EXPLAINED_FAILURES)) this.output.printWarning(message);
  }

  #summarize({ root, nodes, bytes }: ExportResult | FolderExportResult, destination: string): void {
    const verb = this.isDryRun ? 'would be written to' : 'in';
    this.output.summarize(
      `${root}: ${formatNodeCount(nodes)}, ${formatCount(bytes, 'byte')} of data ${verb} ${destination}`,
    );
  }

  /** Writes the export to stdout. Aborts `outputClosed`, which stops the export, if stdout is closed early. */
  async #exportToStdout(exportTo: ExportTo, outputClosed: AbortController): Promise<ExportCommandResult> {
    const write = async (text: string): Promise<void> => {
      const isOutputOpen = await this.output.writeFile(text);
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
          exportTo(write).catch(async (error: unknown) => {
            if (!(error instanceof ZkdError) || !hasCode(error, 'partial')) throw error;
            if (await mayBeComplete(file)) throw keptFileError(file, error);
            // The file gets the znodes that could be read.
            return error;
          }),
        );
        if (result instanceof ZkdError) throw result;
        return result;
      },
    });
  }
}

function keptFileError(file: string, error: ZkdError): ZkdError {
  return error.with({
    message: `${error.message}. "${file}" was not replaced`,
    suggestions: [...error.suggestions, 'To save the znodes that can be read, export to a new file'],
  });
}

function writeError(file: string, error: unknown, step: 'open' | 'write'): ZkdError {
  if (step === 'write') return new ZkdError('failure', `Cannot write ${file}: ${messageOf(error)}`, { cause: error });
  if (!isFolderError(error)) return new ZkdError('usage', `The file cannot be written: ${messageOf(error)}`);
  return new ZkdError('usage', `The file cannot be written: "${file}" is a folder`, {
    suggestions: ['To write a file for each znode, pass the folder with --dir'],
  });
}
