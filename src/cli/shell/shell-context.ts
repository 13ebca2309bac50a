/** What a command gets from `znode shell` when it runs as one of its lines. */
import type { ArgInput } from '@oclif/core/interfaces';
import type { ConnectedSession, Credentials } from '../../servers/connection/index.js';
import type { Interruption } from '../../runtime/process/interruption.js';
import type { CommandTarget } from '../output/target-flags.js';
import type { Invocation } from '../input/invocation.js';
import type { Selection } from '../target/selection.js';
import type { Target } from '../target/target.js';
import type { DataConversion } from './data-formats.js';

/** The ZooKeeper that the shell has selected at its start. */
export interface ShellTarget {
  readonly selection: Selection;
  readonly resolved: Target;
  /** The parsed flags for the session and the engine, which a line does not have. */
  readonly flags: Readonly<Record<string, unknown>>;
  /** The flags that suggested commands need outside the shell. */
  readonly forSuggestions: CommandTarget;
}

export interface ShellContext {
  readonly target: ShellTarget;
  /** Replaces the command's own handling of signals. */
  readonly interruption: Interruption;
  /** The credentials of the session, including those from `addauth`. */
  readonly credentials: Credentials;
  /** Returns the shell's session. Closing it leaves it open for the next command. */
  connect(): Promise<ConnectedSession>;
  /** Returns the definitions of the command's arguments, changed to accept relative paths. */
  adaptArguments(args: ArgInput, invocation: Invocation): ArgInput;
  /** Converts the data that `get` prints or that `set` has read, for an option of zkCli.sh such as `-b`. */
  readonly convertData: DataConversion | undefined;
  /** Whether the line is the `create` of zkCli.sh, whose znodes inherit no ACL. */
  readonly isZkCliCreate: boolean;
  /** The line that runs the command. Only the lines of a script have a number. */
  readonly line: { readonly text: string; readonly number?: number };
}
