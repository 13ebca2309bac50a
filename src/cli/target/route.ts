/** Reads and checks the settings of one side for its tunnel and for `--exec-via`. */
import { checkPlaceholders, parseCommandRoute, parseSshRoute, type Route } from '../../servers/connection/index.js';
import { ZkdError } from '../../errors.js';
import type { AccessSettings } from '../../servers/remotes/index.js';
import type { ConnectTarget } from '../../zookeeper/index.js';
import type { Side } from './side.js';

/** Returns the route that the settings describe, or undefined if the servers are reached directly. */
export function parseRoute({ via: url, 'via-command': command }: AccessSettings, side: Side): Route | undefined {
  if (url !== undefined && command !== undefined)
    throw new ZkdError('usage', `--${side}via cannot be used with --${side}via-command`);
  if (url !== undefined) return parseSshRoute(url, `--${side}via`);
  return command === undefined ? undefined : parseCommandRoute(command, `--${side}via-command`);
}

/** Throws `usage` if a setting needs a connection string. */
export function rejectWithoutConnect(access: AccessSettings, side: Side): void {
  const flag = (['via', 'via-command'] as const).find((setting) => access[setting] !== undefined);
  const addresses = "the servers' addresses at the far end of the tunnel";
  if (flag) throw new ZkdError('usage', `--${side}${flag} requires --${side}connect, with ${addresses}`);
  if (access['exec-via'] !== undefined) throw new ZkdError('usage', '--exec-via requires --connect');
}

/** Throws `usage` if the command of `--exec-via` would reach the same host for servers on different hosts. */
export function checkExecVia({ 'exec-via': command }: AccessSettings, { servers }: ConnectTarget): void {
  if (command === undefined || checkPlaceholders(command, '--exec-via').includes('%h')) return;
  if (new Set(servers.map(({ host }) => host)).size === 1) return;
  throw new ZkdError('usage', "--exec-via must contain %h for the server's host", {
    suggestions: ["--exec-via 'ssh %h sudo -n -u zookeeper'"],
  });
}
