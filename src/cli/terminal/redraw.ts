/** Redraws text in place on a terminal. This is the only importer of log-update, which is loaded at first use. */
import type { createLogUpdate } from 'log-update';
import type { OutputStream } from '../command-context.js';
import { asLine } from './style.js';

export interface Redraw {
  /** Replaces what was drawn before with these lines. */
  draw(lines: readonly string[]): void;
  /** Erases what was drawn, so that something else can be written there. */
  clear(): void;
  /** Stops drawing and leaves the last lines on the screen. */
  done(): void;
}

export async function createRedraw(stream: OutputStream): Promise<Redraw> {
  const logUpdate: { createLogUpdate: typeof createLogUpdate } = await import('log-update');
  const draw = logUpdate.createLogUpdate(stream as NodeJS.WriteStream);
  return { draw: (lines) => draw(lines.map(asLine).join('\n')), clear: () => draw.clear(), done: () => draw.done() };
}
