/** A job gets no stdin, so input that is meant for it must not be dropped silently. */
import { ZkdError } from '../../errors.js';
import type { InputStream } from '../command-context.js';
import { findOwnInput } from './own-input.js';
import { isRedirectedForCommand } from './redirected-input.js';

const USE_VOLUME = 'Mount the data with --volume /path/to/file:/input:ro, and let the job read /input';

/** Rejects with `usage` if stdin has data for this command. Warns if that is only likely. */
export async function rejectJobInput(stdin: InputStream, warn: (text: string) => void): Promise<void> {
  const input = await findOwnInput(stdin);
  if (input === 'file' || input === 'pipe') {
    throw new ZkdError('usage', 'Data is waiting on stdin, but a job gets no stdin', {
      suggestions: [USE_VOLUME, 'If the data is not for the job, add </dev/null'],
    });
  }
  if (input !== 'none' && isRedirectedForCommand(stdin)) warn(`A job gets no stdin. ${USE_VOLUME}`);
}
