/** Reads the tunnel of one side from its settings. */
import { parseCommandRoute, parseSshRoute, type Route } from '../../connection/index.js';
import { ZkdError } from '../../errors.js';
import type { AccessSettings } from '../../remotes/index.js';
import type { Side } from './side.js';

/** Returns the route that the settings describe, or undefined if the servers are reached directly. */
export function parseRoute({ via: url, 'via-command': command }: AccessSettings, side: Side): Route | undefined {
  if (url !== undefined && command !== undefined)
    throw new ZkdError('usage', `--${side}via cannot be used with --${side}via-command`);
  if (url !== undefined) return parseSshRoute(url, `--${side}via`);
  return command === undefined ? undefined : parseCommandRoute(command, `--${side}via-command`);
}

/** Returns the error for a tunnel without a connection string. */
export function missingConnectError({ kind }: Route, side: Side): ZkdError {
  const flag = kind === 'ssh' ? 'via' : 'via-command';
  const addresses = "the servers' addresses at the far end of the tunnel";
  return new ZkdError('usage', `--${side}${flag} requires --${side}connect, with ${addresses}`);
}
