/**
 * Handles write errors of stdout and stderr, and is installed before anything is written.
 *
 * - If nobody reads stderr, the work continues.
 * - If the reader closes stdout (`zkd cluster ps | head -1`), the exit code stays the same.
 * - If the result is lost for another reason, such as a full disk, the command exits with `failure`, whatever its own
 *   exit code. The work is still completed.
 */
import { exitNumber } from '../../exit-codes.js';

function onResultLost(error: NodeJS.ErrnoException): void {
  // After its first error, the stream rejects all writes with ERR_STREAM_DESTROYED.
  if (error.code === 'EPIPE' || error.code === 'ERR_STREAM_DESTROYED') return;
  if (process.listeners('exit').includes(endAsFailure)) return;
  process.once('exit', endAsFailure);
  process.stderr.write(`Error: Cannot write to stdout: ${error.message}\n`);
}

function endAsFailure(): void {
  process.exitCode = exitNumber('failure');
}

const ignore = (): void => undefined;

/** Replaces the listener that oclif adds when a command is loaded, which throws all errors except EPIPE. */
export function handleOutputErrors(): void {
  process.stdout.removeAllListeners('error').on('error', onResultLost);
  process.stderr.off('error', ignore).on('error', ignore);
}
