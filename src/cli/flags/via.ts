/** Flags for reaching ZooKeeper servers through a tunnel. */
import { string } from '@oclif/core/flags';
import { parseCommandRoute, parseSshRoute, type Route } from '../../connection/index.js';
import { ZkdError } from '../../errors.js';

const GROUP = 'ZOOKEEPER';

const sshFlag = (name: string, summary: string) =>
  string({
    parse: async (input) => parseSshRoute(input, `--${name}`).text,
    helpValue: 'ssh://[USER@]HOST[:PORT]',
    summary,
    helpGroup: GROUP,
  });

const commandFlag = (name: string, summary: string) =>
  string({
    parse: async (input) => parseCommandRoute(input, `--${name}`).text,
    helpValue: 'COMMAND',
    summary,
    helpGroup: GROUP,
  });

export const viaFlags = {
  via: sshFlag('via', 'Connect through this ssh host, which also resolves the host names in --connect.'),
  'via-command': commandFlag(
    'via-command',
    'Connect through the stdin and stdout of this command. zkd replaces %h with the host and %p with the port.',
  ),
};

/** The flags for the tunnel to the second ensemble. It never uses the tunnel of the first one. */
export const otherSideViaFlags = {
  'to-via': sshFlag('to-via', 'Like --via, for the second ZooKeeper. [default: no tunnel]'),
  'to-via-command': commandFlag('to-via-command', 'Like --via-command, for the second ZooKeeper.'),
};

/** Parsed values of {@link viaFlags} and {@link otherSideViaFlags}. */
export type ViaFlagValues = {
  readonly [Name in keyof typeof viaFlags | keyof typeof otherSideViaFlags]?: string | undefined;
};

/** Returns the route that the flags of one side describe, or undefined if that side is reached directly. */
export function parseVia(flags: ViaFlagValues, name: 'via' | 'to-via' = 'via'): Route | undefined {
  const url = flags[name];
  const command = flags[`${name}-command`];
  if (url !== undefined && command !== undefined)
    throw new ZkdError('usage', `--${name} cannot be used with --${name}-command`);
  if (url !== undefined) return parseSshRoute(url, `--${name}`);
  return command === undefined ? undefined : parseCommandRoute(command, `--${name}-command`);
}

/** Returns the error for a tunnel without a connection string. `connectFlag` is `connect` or `to-connect`. */
export function missingConnectError({ kind }: Route, connectFlag: string): ZkdError {
  const viaFlag = connectFlag.replace('connect', kind === 'ssh' ? 'via' : 'via-command');
  const addresses = "the servers' addresses at the far end of the tunnel";
  return new ZkdError('usage', `--${viaFlag} requires --${connectFlag}, with ${addresses}`);
}
