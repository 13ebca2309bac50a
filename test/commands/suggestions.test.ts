/** A suggested command works where the command that suggests it has worked. */
import { describe, expect, it } from 'vitest';
import { keepTarget } from '../../src/cli/suggestion-text.js';
import { ZkdError } from '../../src/errors.js';
import { FakeZooKeeper } from '../fakes/fake-session.js';
import { flagsOf, loadCommands } from '../support/commands.js';
import { createWorld } from '../support/worlds/ensemble-world.js';
import { runCommand } from '../support/run-command.js';

const commands = [...(await loadCommands())].filter(([id]) => id.includes(':') && !id.startsWith('completion'));
const PLACE = {
  connect: 'staging:2181/a',
  'docker-host': 'tcp://staging:2375',
  root: '/other',
  'auth-file': 'auth',
  'tls-ca': 'ca',
  'tls-cert': 'cert',
  'tls-key': 'key',
  'tls-passphrase-file': 'words',
  'tls-server-name': 'name',
};

describe.each(commands)('%s', (id, command) => {
  const [topic = ''] = id.split(':');
  const bare = `zkd ${id.replaceAll(':', ' ')}`;

  it('is suggested with every flag of the target that it takes, and with no other', () => {
    const [text = ''] = keepTarget(bare, { topic, typed: PLACE, implied: {} });
    const carried = Object.entries(PLACE).filter(([name, value]) => text.includes(` --${name} ${value}`));
    expect(carried.map(([name]) => name)).toEqual(Object.keys(PLACE).filter((name) => name in flagsOf(command)));
  });
});

it.each<[string, Record<string, string>, string[]]>([
  ['zkd lock run /a -- COMMAND', { cluster: 'b' }, ['zkd lock run /a --cluster b -- COMMAND']],
  ['zkd znode get /a | diff - f', { connect: 'a:1,b:2' }, ['zkd znode get /a --connect a:1,b:2 | diff - f']],
  [
    String.raw`zkd znode rm '/a, | --connect '\''b'`,
    { connect: 'a/$&' },
    [String.raw`zkd znode rm '/a, | --connect '\''b' --connect 'a/$&'`],
  ],
  ['eval "$(zkd cluster env zk)"', { context: 'c' }, ['eval "$(zkd cluster env zk --context c)"']],
  ['zkd cluster up --set a=b', { cluster: 'b' }, ['zkd cluster up b --set a=b']],
  ['zkd cluster up --set a=b', { connect: 'a:1' }, ['zkd cluster up NAME --set a=b']],
  ['zkd cluster stop other', { cluster: 'b' }, ['zkd cluster stop other']],
  ['zkd cluster status --connect HOST:PORT', { cluster: 'b' }, ['zkd cluster status --connect HOST:PORT']],
  ['zkd znode rm --help', { cluster: 'b' }, ['zkd znode rm --help']],
  ['docker stop a', { 'docker-host': 'ssh://a,ssh://b' }, ['docker --host ssh://a stop a']],
  ['docker context ls', { context: 'c' }, ['docker context ls']],
  ['zkd znode ls /', { connect: 'a', 'to-cluster': 'b' }, ['zkd znode ls / --connect a', 'zkd znode ls / --cluster b']],
  ['zkd znode rm /a', { connect: 'a', 'to-cluster': 'b' }, []],
])('%s, with %j', (text, typed, completed) =>
  expect(keepTarget(text, { topic: 'znode', typed, implied: {} })).toEqual(completed),
);

it.each([
  ['a flag', ['--connect', 'staging:2181'], 'production:2181'],
  ['a variable, which may be set for one command only', [], 'staging:2181'],
])('a removal is suggested for the servers of %s', async (_, flags, ZKD_CONNECT) => {
  const znodes = new FakeZooKeeper();
  znodes.put('/app/x', {});
  const world = { ...createWorld(), znodes };
  const { stderr } = await runCommand('znode:rm', ['/app', '--recursive', ...flags], world, { env: { ZKD_CONNECT } });
  expect(stderr).toContain('zkd znode rm /app --recursive --yes --connect staging:2181\n');
});

it('no password is carried over', async () => {
  const failure = new ZkdError('failure', 'No', { suggestions: ['docker ps'] });
  const { stderr } = await runCommand('cluster:ls', ['-H', 'ssh://me:secret@host'], failure);
  expect(stderr).toContain('docker --host ssh://me@host ps\n');
});
