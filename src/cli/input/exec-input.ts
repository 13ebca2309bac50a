/** Selects the input of `containers exec` without `-i`. A `while read` loop around the command must keep its lines. */
import { Readable } from 'node:stream';
import { ZkdError } from '../../errors.js';
import type { InputStream } from '../command-context.js';
import type { Output } from '../output/output.js';
import { findOwnInput } from './own-input.js';
import { isRedirectedForCommand, openRedirectedFile } from './redirected-input.js';

/**
 * Returns a terminal as it is, a redirected file from its start, and otherwise an empty stream. Rejects with `usage`
 * if a pipe has data for this command. With `-T` or `-t`, which forward a pipe in Compose, it is enough that data may
 * still come. `tty` is undefined without these flags.
 */
export async function selectExecInput(stdin: InputStream, output: Output, tty?: boolean): Promise<InputStream> {
  if (stdin.isTTY === true) return stdin;
  const input = await findOwnInput(stdin);
  if (input === 'file' && tty) {
    throw new ZkdError('usage', 'A file on stdin cannot be used with -t, because a terminal cuts off long lines', {
      suggestions: ['To forward the file, omit -t', 'If it is not for the command, add </dev/null'],
    });
  }
  if (input === 'file') return asInput(openRedirectedFile(stdin));
  if (input === 'pipe' || (input === 'open-pipe' && tty !== undefined)) {
    const finding = input === 'pipe' ? 'Data is waiting on stdin' : 'Data may still arrive on stdin';
    throw new ZkdError('usage', `${finding}, but zkd forwards a pipe only with -i`, {
      suggestions: ['To forward that data, put -i before the service', 'If it is not for the command, add </dev/null'],
    });
  }
  if (input !== 'none' && isRedirectedForCommand(stdin))
    output.mentionUnreadInput('To forward it to the command, put -i before the service');
  return asInput(Readable.from([]));
}

const asInput = (stream: Readable): InputStream => stream as unknown as InputStream;
