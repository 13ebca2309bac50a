/** A suggested command has the same target as the command that suggests it. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { renderSuggestion } from '../../src/cli/output/suggestion.js';
import { ZkdError } from '../../src/errors.js';
import { isOneLine } from '../../src/runtime/text/encode-text.js';
import { advice, cmd, type Advice } from '../../src/runtime/text/suggestion.js';
import { FakeZooKeeper } from '../fakes/fake-session.js';
import { flagsOf, loadCommands } from '../support/commands.js';
import { createWorld } from '../support/worlds/ensemble-world.js';
import { runCommand } from '../support/run-command.js';

const commands = [...(await loadCommands())];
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
  via: 'ssh://bastion',
};

describe.each(commands)('%s', (id, command) => {
  const [topic = ''] = id.split(':');
  const bare = cmd`zkd ${id.split(':')}`;

  it('is suggested with every flag of the target that it takes, and with no other', () => {
    const [text = ''] = renderSuggestion(bare, { topic, explicit: PLACE, implied: {} });
    const carried = Object.entries(PLACE).filter(([name, value]) => text.includes(` --${name} ${value}`));
    expect(carried.map(([name]) => name)).toEqual(Object.keys(PLACE).filter((name) => name in flagsOf(command)));
  });

  it.each([
    ['addresses', { ...PLACE, 'super-user': '--super-user' }],
    ['an ensemble', { cluster: 'b', context: 'c', root: '/other', 'super-user': '--super-user' }],
    ['two sides', { ...PLACE, 'to-connect': 'other:2181', 'to-plain': '--to-plain', 'to-via': 'ssh://other' }],
  ])('is suggested for %s only with flags that it accepts, and with a value if the flag takes one', (_, flags) => {
    const texts = [
      ...renderSuggestion(bare, { topic, explicit: flags, implied: {} }),
      ...renderSuggestion(bare, { topic, explicit: {}, implied: flags }),
    ];
    const added = texts.flatMap((text) => [...text.matchAll(/ --(\S+)( [^-]\S*)?/g)]);
    const types = added.map(([, name = '', value]) => [name, value === undefined ? 'boolean' : 'option']);
    expect(types).toEqual(added.map(([, name = '']) => [name, flagsOf(command)[name]?.type]));
  });
});

it.each<[Advice, Record<string, string>, string[]]>([
  [cmd`zkd lock run /a -- COMMAND`, { cluster: 'b' }, ['zkd lock run /a --cluster b -- COMMAND']],
  [
    advice`${cmd`zkd znode get /a`} | diff - f`,
    { connect: 'a:1,b:2' },
    ['zkd znode get /a --connect a:1,b:2 | diff - f'],
  ],
  [
    cmd`zkd znode rm ${"/a, | --connect 'b"}`,
    { connect: 'a/$&' },
    [String.raw`zkd znode rm '/a, | --connect '\''b' --connect 'a/$&'`],
  ],
  [advice`eval "$(${cmd`zkd cluster env zk`})"`, { context: 'c' }, ['eval "$(zkd cluster env zk --context c)"']],
  [cmd`zkd cluster up --set a=b`, { cluster: 'b' }, ['zkd cluster up b --set a=b']],
  [cmd`zkd cluster up --set a=b`, { connect: 'a:1' }, ['zkd cluster up NAME --set a=b']],
  [cmd`zkd cluster stop other`, { cluster: 'b' }, ['zkd cluster stop other']],
  [cmd`zkd cluster status --connect HOST:PORT`, { cluster: 'b' }, ['zkd cluster status --connect HOST:PORT']],
  [cmd`zkd znode rm --help`, { cluster: 'b' }, ['zkd znode rm --help']],
  [cmd`docker stop a`, { 'docker-host': 'ssh://a,ssh://b' }, ['docker --host ssh://a stop a']],
  [cmd`docker context ls`, { context: 'c' }, ['docker context ls']],
  [
    cmd`zkd znode ls /`,
    { connect: 'a', 'to-cluster': 'b' },
    ['zkd znode ls / --connect a', 'zkd znode ls / --cluster b'],
  ],
  [cmd`zkd znode rm /a`, { connect: 'a', 'to-cluster': 'b' }, []],
])('%s, with %j', (text, explicit, completed) =>
  expect(renderSuggestion(text, { topic: 'znode', explicit, implied: {} })).toEqual(completed),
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

it.each<[Advice, string]>([
  [cmd`zkd znode tree /a`, 'zkd znode tree /a'],
  [cmd`zkd znode acl get /a`, 'zkd znode acl get /a'],
  [cmd`zkd znode acl set /a ACL`, 'zkd znode acl set /a ACL --cluster zk'],
  [cmd`zkd config status`, 'zkd config status'],
  [cmd`zkd config status --prune`, 'zkd config status --prune --cluster zk'],
])('%s names the only ensemble only if it makes changes', (suggestion, text) => {
  expect(
    renderSuggestion(suggestion, { topic: 'znode', explicit: {}, implied: {}, defaults: { cluster: 'zk' } }),
  ).toEqual([text]);
});

it('no password is carried over', async () => {
  const failure = new ZkdError('failure', 'No', { suggestions: [cmd`docker ps`] });
  const { stderr } = await runCommand('cluster:ls', ['-H', 'ssh://me:secret@host'], failure);
  expect(stderr).toContain('docker --host ssh://me@host ps\n');
});

describe('a rendered suggestion', () => {
  const special = fc.constantFrom(...Array.from(` \t\n\r'"\\$\`!*?~=,;|&<>(){}[]#%\u001b\u0085\u2028\u202eé`), 'zkd ');
  const character = fc.oneof(special, fc.string({ unit: 'binary', minLength: 1, maxLength: 1 }));
  /** A process cannot get a null byte in an argument. */
  const text = fc.string({ unit: character }).filter((one) => !one.includes('\0'));

  it.each(['bash', 'zsh'])('parses back to the same arguments in %s', { tags: ['zsh'] }, async (shell) => {
    const values = await fc.sample(fc.tuple(text, text, text), { numRuns: 500 });
    const samples = values.map(([name, data, file]) => {
      const target = { topic: 'znode', explicit: { connect: 'a:1', 'auth-file': `./${file}` }, implied: {} };
      const [line = ''] = renderSuggestion(cmd`zkd znode set /${name} ${data}`, target);
      return { line, words: ['znode', 'set', `/${name}`, data, '--connect', 'a:1', '--auth-file', `./${file}`] };
    });
    const script = [`zkd() { printf '%s\\0' "$@"; }`, ...samples.map(({ line }) => line)].join('\n');
    const printed = execFileSync(shell, ['-s'], { input: script, encoding: 'utf8' });
    expect(printed.split('\0').slice(0, -1)).toEqual(samples.flatMap(({ words }) => words));
    expect(samples.filter(({ line }) => !isOneLine(line))).toEqual([]);
  });
});

it('a suggestion to repeat a dry run is a dry run, and other commands are not', () => {
  const target = { topic: 'cluster', explicit: {}, implied: {}, dryRunOf: 'cluster down' };
  const rendered = [cmd`zkd cluster down zk --force`, cmd`zkd cluster stop zk`].flatMap((one) =>
    renderSuggestion(one, target),
  );
  expect(rendered).toEqual(['zkd cluster down zk --force --dry-run', 'zkd cluster stop zk']);
});

it('no source file builds a command as a string, which would not get the target', () => {
  /** The commands in these files have no values, and are shown before a target is known. */
  const FIXED_TEXTS = [
    'cli/help/overview.ts',
    'cli/help/topics.ts',
    'cli/hints/table/arguments.ts',
    'cli/hints/table/commands.ts',
    'cli/hints/table/flags.ts',
    'cli/shell/zkcli.ts',
    'ui/server.ts',
  ];
  const COMMAND =
    /(?<!cmd|\* .*|\/\/ .*)(['`]|: )zkd (cluster|config|containers|doctor|lb|leader|lock|session|znode)\b/;
  const folder = new URL('../../src/', import.meta.url);
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'));
  const found = files.filter((file) => COMMAND.test(readFileSync(new URL(file, folder), 'utf8')));
  expect(found.sort()).toEqual(FIXED_TEXTS);
});

it.each<[Advice, string[]]>([
  [
    cmd`zkd cluster up zk --accept-data-loss`,
    ['zkd cluster up zk --accept-data-loss --dry-run', 'zkd cluster up zk --accept-data-loss'],
  ],
  [
    advice`Or: ${cmd`zkd cluster restore FILE zk --replace --accept-data-loss`}`,
    ['Or: zkd cluster restore FILE zk --replace --accept-data-loss --dry-run'],
  ],
  [cmd`zkd cluster restore FILE new --accept-data-loss`, ['zkd cluster restore FILE new --accept-data-loss']],
])('"%s" starts with its dry run if it can lose data', (suggestion, expected) => {
  expect(renderSuggestion(suggestion, { topic: 'cluster', explicit: {}, implied: {} })).toEqual(expected);
});

it('adds no target to a compose command whose file selects the ZooKeeper', () => {
  const target = { topic: 'compose', explicit: { context: 'c' }, implied: { cluster: 'shop' }, isInComposeFile: true };
  expect(renderSuggestion(cmd`zkd compose status`, target)).toEqual(['zkd compose status --context c']);
  expect(renderSuggestion(cmd`zkd containers ls`, target)).toEqual(['zkd containers ls --cluster shop --context c']);
});
