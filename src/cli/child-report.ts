/**
 * Reports how a command with a child process ended. It leaves stdout to the child and uses the child's exit code. zkd's
 * own failures can be recognized by the last line on stderr, by `--own-exit-base` and by the file of `--result`.
 */
import { open, type FileHandle } from 'node:fs/promises';
import { messageOf, ZkdError } from '../errors.js';
import type { Failure } from './failure.js';

/** The document of `--result`. */
export interface ChildResult {
  /** Whether the exit code is zkd's own or the child's. */
  readonly source: 'zkd' | 'child';
  readonly code: number;
}

/** Writes nothing if no file was requested. */
export class ChildReport {
  /** From then on stdout belongs to the child, so zkd must not print its own document. */
  isStarted = false;
  /** Additional fields for the document of `--result` if the command fails. */
  failureFields: object = {};
  #file: FileHandle | undefined;

  /** Must be called before any other work. Rejects with `usage` if the file is not writable. */
  async open(path: string | undefined): Promise<void> {
    if (path === undefined) return;
    try {
      this.#file = await open(path, 'w', 0o600);
    } catch (error) {
      throw new ZkdError('usage', `The file of --result cannot be written: ${messageOf(error)}`, { cause: error });
    }
  }

  /** Ends with the child's exit code. */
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
      throw new ZkdError('failure', `Cannot write the file of --result: ${messageOf(error)}`, { cause: error });
    }
  }

  /** The command has already failed, so a write error of this file is ignored. */
  async writeFailure(error: Failure): Promise<void> {
    await this.#write({ ...this.failureFields, source: 'zkd', code: error.exitCode, error }).catch(() => undefined);
  }

  async close(): Promise<void> {
    await this.#file?.close().catch(() => undefined);
  }
}
