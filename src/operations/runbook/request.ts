/** What a runbook is written for. */
import type { Connection } from '../../servers/connection/index.js';
import type { Kubectl } from '../../servers/kubernetes/index.js';
import type { LogPoint } from '../data/index.js';
import type { UnpackOrigin } from '../backup/index.js';

export interface Rescue {
  readonly kind: 'rescue';
  readonly fromMember: number | undefined;
  /** The write that selects one branch of that member. */
  readonly fromBranch?: bigint;
}

export interface Restore {
  readonly kind: 'restore';
  readonly from: UnpackOrigin;
  readonly before: LogPoint | undefined;
  readonly acceptDataLoss: boolean;
  readonly allowDowngrade: boolean;
}

export type Recovery = Rescue | Restore;

/** How the script reaches the servers. `docker` is the command with the options that select the engine. */
export type RunbookRoute =
  | { readonly kind: 'kubernetes'; readonly kubectl: Kubectl; readonly container: string }
  | { readonly kind: 'hosts'; readonly execVia: string }
  | { readonly kind: 'containers'; readonly docker: readonly string[] };

/** The remote that the target flags name. */
export interface RunbookRemote {
  readonly name: string;
  readonly isProtected: boolean;
  /** The fields of `remote ls --json` that select the servers. */
  readonly settings: object;
}

export interface RunbookRequest {
  readonly file: string;
  readonly recovery: Recovery;
  readonly connection: Connection;
  readonly route: RunbookRoute;
  readonly targetName: string;
  /** The flags with which zkd selects the same servers. */
  readonly targetFlags: readonly string[];
  readonly remote?: RunbookRemote;
  /** The command that runs this zkd. */
  readonly program: readonly string[];
}
