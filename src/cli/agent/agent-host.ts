/** What a command provides, and what it asks for, if it needs an agent. */
import type { EndpointOptions } from '../../engine/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { CommandContext } from '../command-context.js';
import type { Output } from '../output/output.js';
import type { Target } from '../target/target.js';
import type { Targets } from '../target/targets.js';

export interface AgentHost {
  readonly context: CommandContext;
  readonly targets: Targets;
  readonly output: Output;
  readonly engineOptions: EndpointOptions;
  readonly signal: AbortSignal;
  readonly isDryRun: boolean;
  /** Whether the user has passed `--no-agent`. */
  readonly isDeclined: boolean;
}

export interface AgentNeed {
  readonly root: string;
  /** The network of the command's containers, if that may differ from the ensemble's. */
  readonly network?: string;
  /** Whether the command says by itself that no agent is running, when it starts to wait for one. */
  readonly reportsAbsence?: boolean;
}

export interface AgentRequest extends AgentNeed {
  readonly target: Target;
  /** The managed ensemble behind the target, if there is one. */
  readonly cluster: string | undefined;
  /** A session with the target, if the command has one. */
  readonly session?: ZooKeeperSession;
}
