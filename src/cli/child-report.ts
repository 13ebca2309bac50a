/**
 * Reports the outcome of a command that runs a child process. Such a command leaves stdout to the child and uses the
 * child's exit code. zkd's own failures can be recognized by the last line on stderr, by `--own-exit-base` and by the
 * `--result` file.
 */
import { open, type FileHandle } from 'node:fs/promises';
import { messageOf, ZkdError } from '../errors.js';
import type { Failure } from './failure.js';
import { ignoreError } from '../runtime/ignore-error.js';
import { parseStoredObject } from '../runtime/stored-format.js';

/** The document that `--result` writes. */
export interface ChildResult {
  /** Whether the exit code is zkd's own or the child's. */
  readonly source: 'zkd' | 'child';
  readonly code: number;
}

function isResult(text: string): boolean {
  const { source, code } = parseStoredObject(text) ?? {};
  return (source === 'zkd' || source === 'child') && typeof code === 'number';
}

/** The writer of the `--result` file. It writes nothing if no file was requested. */
export class ChildReport {
  /**
   * Whether the child has started. From then on stdout belongs to the child, so zkd must not print its own document.
   */
  isStarted = false;
  /** Additional fields for the `--result` file if the command fails. */
  failureFields: object = {};
  #file: FileHandle | undefined;

  /** Opens the file. Call this before any other work. Rejects with `usage` if the file is not writable. */
  async open(path: string | undefined): Promise<void> {
    if (path === undefined) return;
    try {
      this.#file = await open(path, 'w', 0o600);
    } catch (error) {
      throw new ZkdError('usage', `Cannot write the --result file: ${messageOf(error)}`, { cause: error });
    }
  }

  /** Opens the file after a failure that came before {@link open}, if it shows an earlier run. Never rejects. */
  async openIfOutdated(path: string | undefined): Promise<void> {
    if (this.#file || !path) return;
    const { isOldReport } = await import('./old-report.js');
    if (!(await isOldReport(path, isResult))) return;
    await this.open(path).catch(ignoreError('The command has already failed with a more important error'));
  }

  /** Writes the result, and adopts the child's exit code. */
  async exitAsChild<Result extends ChildResult>(result: Result): Promise<Result> {
    await this.#write(result);
    process.exitCode = result.code;
    return result;
  }

  async #write(document: object): Promise<void> {
    try {
      await this.#file?.truncate();
      await this.#file?.write(`${JSON.stringify(document, null, 2)}\n`, 0);
    } catch (error) {
      throw new ZkdError('failure', `Cannot write the --result file: ${messageOf(error)}`, { cause: error });
    }
  }

  /** Writes a failure of zkd itself to the file. Never rejects. */
  async writeFailure(error: Failure): Promise<void> {
    const document = { ...this.failureFields, source: 'zkd', code: error.exitCode, error };
    await this.#write(document).catch(ignoreError('The command has already failed with a more important error'));
  }

  async close(): Promise<void> {
    await this.#file?.close().catch(ignoreError('The result file has already been written'));
  }
}
