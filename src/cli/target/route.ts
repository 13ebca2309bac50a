/** Reads and checks the settings of one side for its tunnel and for `--exec-via`. */
import { checkPlaceholders, parseCommandRoute, parseSshRoute, type Route } from '../../servers/connection/index.js';
import { ZkdError } from '../../errors.js';
import { isLoopback } from '../../runtime/loopback.js';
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

/** Throws `usage` if the settings have another way to reach the servers than that of this flag. */
export function rejectOtherRoutes(access: AccessSettings, side: Side, flag: 'kube' | 'docker'): void {
  const other = (['via', 'via-command', 'exec-via'] as const).find((setting) => access[setting] !== undefined);
  if (other) throw new ZkdError('usage', `--${side}${flag} cannot be used with --${side}${other}`);
}

/** Throws `usage` if a setting needs a connection string. */
export function rejectWithoutConnect(access: AccessSettings, side: Side): void {
  const flag = (['via', 'via-command'] as const).find((setting) => access[setting] !== undefined);
  const addresses = "the servers' addresses at the far end of the tunnel";
  if (flag) throw new ZkdError('usage', `--${side}${flag} requires --${side}connect, with ${addresses}`);
  if (access['exec-via'] !== undefined) throw new ZkdError('usage', '--exec-via requires --connect');
  if (access['server-config'] !== undefined)
    throw new ZkdError('usage', '--server-config requires --connect, --docker or --kube');
}

/** Throws `usage` if `--exec-via` would reach the same host or the same files for different servers. */
export function checkExecVia(access: AccessSettings, { servers }: ConnectTarget): void {
  const { 'exec-via': command, 'server-config': file } = access;
  if (command === undefined) return;
  const placeholders = checkPlaceholders(command, '--exec-via');
  const hostCount = new Set(servers.map(({ host }) => host)).size;
  const isThisMachine = command === 'env' && servers.every(({ host }) => isLoopback(host));
  if (hostCount > 1 && !isThisMachine && !placeholders.includes('%h'))
    throw new ZkdError('usage', "--exec-via must contain %h for the server's host", {
      suggestions: ["--exec-via 'ssh %h sudo -n -u zookeeper'"],
    });
  const isSameFile = file !== undefined && !file.includes('%p') && !placeholders.includes('%p');
  if (isSameFile && hostCount < servers.length)
    throw new ZkdError('usage', '--server-config names one file for several servers on the same host', {
      suggestions: ["Use %p for the server's port in the path, or pass only one of these servers"],
    });
}
