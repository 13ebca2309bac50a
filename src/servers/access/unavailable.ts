/** The value for a part of a server that zkd cannot reach. */
import { hasReason, ZkdError } from '../../errors.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

/** The host or the Kubernetes node on which a server runs. */
export interface Machine {
  readonly kind: 'host' | 'node';
  readonly name: string;
}

interface UnavailableOptions {
  readonly fix?: string;
  readonly cause?: unknown;
  readonly machine?: Machine;
  readonly isFailedLogin?: boolean;
}

export class Unavailable {
  /** What the user can do to make the part available. */
  readonly fix: string | undefined;
  /** The error of the attempt to reach the part, if there was an attempt. */
  readonly cause: unknown;
  /** Set if the server's whole machine cannot be reached. The server may still be running there. */
  readonly machine: Machine | undefined;
  /** Whether `--exec-via` has failed, without a sign that the machine is the reason. */
  readonly isFailedLogin: boolean | undefined;

  /** `reason` completes the sentence "server zk-1: ...", for example with "its container has exited". */
  constructor(
    readonly reason: string,
    { fix, cause, machine, isFailedLogin }: UnavailableOptions = {},
  ) {
    this.fix = fix;
    this.cause = cause;
    this.machine = machine;
    this.isFailedLogin = isFailedLogin;
  }
}

/** Returns a part that a command can do without, or undefined if it is unavailable. */
export function ifAvailable<T>(part: T | Unavailable): T | undefined {
  if (!(part instanceof Unavailable)) return part;
  if (part.cause !== undefined) logIgnoredError('A part of the server is unavailable', part.cause);
  return undefined;
}

/** Returns a part that a command needs. If it is unavailable, throws its cause, which has the right exit code. */
export function requireAvailable<T>(part: T | Unavailable): T {
  if (!(part instanceof Unavailable)) return part;
  if (part.cause instanceof Error) throw part.cause;
  const suggestions = part.fix === undefined ? [] : [part.fix];
  throw new ZkdError('failure', `The server cannot be read: ${part.reason}`, { suggestions });
}

/** Returns whether the node of a pod has failed or not responded. A helper pod there could not be reached either. */
export const isNodeUnavailable = ({ cause }: Unavailable): boolean =>
  hasReason(cause, 'kube-node-unreachable', 'kube-no-response');
