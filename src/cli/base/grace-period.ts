/** Lets a user at a terminal stop a command that has warned about a danger, but asks no question. */
import { pause } from '../../runtime/async/pause.js';
import type { Output } from '../output/output.js';

const GRACE_SECONDS = 10;

export async function waitForCancellation(output: Output, signal: AbortSignal): Promise<void> {
  output.printInfo(`Continuing in ${GRACE_SECONDS} seconds. Press Ctrl-C to cancel.`);
  await pause(GRACE_SECONDS * 1000, signal);
  signal.throwIfAborted();
}
