/** How zkd runs docker compose for one project. */
import type { Advice } from '../../../runtime/text/suggestion.js';

/** The flags that select a project. Compose's own variables apply to those that are empty. */
export interface ComposeSelection {
  readonly files: readonly string[];
  readonly projectName: string | undefined;
  readonly profiles: readonly string[];
  readonly envFiles: readonly string[];
}

export interface Compose {
  /** Runs a command that only reads, and returns its stdout. */
  readonly read: (args: readonly string[]) => Promise<string>;
  /** Runs a command that changes something. If it fails, the error has compose's own message. */
  readonly run: (args: readonly string[]) => Promise<void>;
  /** Returns the project's own files, in the order in which compose merges them, and the folder of their paths. */
  readonly findFiles: () => Promise<{ readonly folder: string; readonly paths: readonly string[] }>;
  /** Builds a suggested `docker compose` command for this project. */
  readonly suggest: (args: readonly string[]) => Advice;
  /** Builds a suggested `zkd compose` command for this project. */
  readonly suggestZkd: (command: 'up' | 'status' | 'down', args?: readonly string[]) => Advice;
}
