/** Flags for reaching ZooKeeper servers through a tunnel, and their hosts through a command. */
import { string } from '@oclif/core/flags';
import { checkPlaceholders, parseCommandRoute, parseSshRoute } from '../../../servers/connection/index.js';
import { invalidValue, ZkdError } from '../../../errors.js';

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

async function parseExecVia(input: string): Promise<string> {
  if (input.trim() === '') throw new ZkdError('usage', '--exec-via is empty');
  checkPlaceholders(input, '--exec-via');
  return input.trim();
}

async function parseServerConfig(input: string): Promise<string> {
  if (/^\/.+$/.test(input)) return input;
  throw invalidValue('--server-config', input, 'an absolute path on the servers, such as /etc/zookeeper/conf/zoo.cfg');
}

export const viaFlags = {
  via: sshFlag('via', 'Connect through this ssh host, which also resolves the host names in --connect.'),
  'via-command': commandFlag(
    'via-command',
    'Connect through the stdin and stdout of this command. zkd replaces %h with the host and %p with the port.',
  ),
  'exec-via': string({
    parse: parseExecVia,
    helpValue: 'COMMAND',
    summary:
      "Read each server's files and log through this /bin/sh command, such as 'ssh %h'. %h is the host, %p the client port, and %% is %.",
    helpGroup: GROUP,
  }),
  'server-config': string({
    parse: parseServerConfig,
    helpValue: 'PATH',
    summary: "Path of zoo.cfg on each server, if zkd does not find the server's files by itself.",
    helpGroup: GROUP,
  }),
};

/** The flags for the tunnel to the second ensemble. It never uses the tunnel of the first one. */
export const otherSideViaFlags = {
  'to-via': sshFlag('to-via', 'Like --via, for the second ZooKeeper. [default: no tunnel]'),
  'to-via-command': commandFlag('to-via-command', 'Like --via-command, for the second ZooKeeper.'),
};
