/** The requests and the messages of the files that the web UI saves. */
import type { Advice } from '../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Problem } from '../protocol.js';

export interface DownloadRequest {
  /** `data` selects the stored bytes of a znode, and `export` its tree. */
  readonly kind: 'data' | 'export';
  readonly path: string;
}

/** A part of the file. `nodes` counts the znodes that were sent so far. */
export type FilePart = { readonly text: string; readonly nodes: number } | { readonly base64: string };

/**
 * One line of the response. `command` comes first, and `fileName` or `problem` last. The parts are a complete file only
 * if `fileName` follows them.
 */
export type DownloadMessage =
  | { readonly command: string }
  | FilePart
  | { readonly fileName: string; readonly summary: string }
  | { readonly problem: Problem };

export interface DownloadContext {
  /** A session that hides secrets. */
  readonly session: ZooKeeperSession;
  readonly showsSecrets: boolean;
  readonly readZxid: () => Promise<string | null>;
  readonly signal: AbortSignal;
  /** Resolves when the browser can take the next part. */
  readonly send: (part: FilePart) => Promise<void>;
}

export interface Download {
  readonly fileName: string;
  /** The command that saves the same file. */
  readonly command: Advice;
  /** Sends the parts of the file, and returns a summary. */
  readonly run: (context: DownloadContext) => Promise<string>;
}
