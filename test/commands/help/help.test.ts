/** Help follows the same output contract as every other command. */
import { expect, it } from 'vitest';
import ZkdHelp from '../../../src/cli/help.js';
import { replaceContext } from '../../../src/cli/command-context.js';
import { flagsOf, loadCommand, loadCommands } from '../../support/commands.js';
import { fakePorts, loadConfig } from '../../support/run-command.js';

async function fresh() {
  const { ports, stdout, stderr } = fakePorts(new Error('nobody may open the engine'));
  const config = replaceContext(await loadConfig(), ports);
  const outcome = () => {
    const exitCode = Number(process.exitCode ?? 0);
    process.exitCode = undefined;
    return { stdout: stdout(), stderr: stderr(), exitCode };
  };
  return { config, outcome };
}

/** Runs `zkd help ...`. */
async function helped(...argv: string[]) {
  const { config, outcome } = await fresh();
  await (await loadCommand('help')).run(argv, config);
  return outcome();
}

/** Shows the help as oclif does for `--help`, and for a topic. */
async function shown(...argv: string[]) {
  const { config, outcome } = await fresh();
  await new ZkdHelp(config).showHelp(argv);
  return outcome();
}

it.each([
  [[], 'zkd COMMAND'],
  [['cluster'], 'zkd cluster COMMAND'],
  [['cluster', 'up'], 'zkd cluster up [NAME]'],
  [['cluster', 'backup', 'inspect'], 'zkd cluster backup inspect FILE'],
  [['connection'], '--tls-ca FILE'],
  [['environment'], 'ZKD_AUTH_FILE'],
  [['exit-codes'], '12 refused'],
])('of %j is the same for the help command and --help, in text and in JSON', async (words, usage) => {
  const text = await helped(...words);
  expect(text).toEqual({ stdout: expect.stringContaining(usage) as string, stderr: '', exitCode: 0 });
  expect(await shown(...words, '--help')).toEqual(text);
  const json = await helped(...words, '--json');
  expect(json).toMatchObject({ stderr: '', exitCode: 0 });
  expect(JSON.parse(json.stdout)).toEqual({ help: text.stdout.trimEnd() });
  expect(await shown(...words, '--help', '--json')).toEqual(json);
});

it('of zkd starts with the three core commands, and names the page for outages', async () => {
  const { stdout } = await helped();
  expect(stdout).toMatch(/^.*\n\nTRY FIRST\n {2}zkd cluster up .*\n {2}zkd containers ls .*\n {2}zkd lock inspect /);
  expect(stdout).toMatch(/docs\/outage\.md$/m);
});

it('of zkd mentions Kubernetes, backups and undo', async () => {
  expect((await helped()).stdout).toMatch(/Kubernetes.*backup.*Undo/s);
});

it.each([
  ['cluster', 'up'],
  ['znode', 'ls'],
])('of the topic %s lists each command once under its task, and starts with %s', async (topic, first) => {
  const { stdout } = await helped(topic);
  const listed = Array.from(stdout.matchAll(new RegExp(`^ {2}(${topic}(?: [a-z-]+)+) {2}`, 'gm')), ([, name]) => name);
  const commands = [...(await loadCommands())].filter(([id, { hidden }]) => id.startsWith(`${topic}:`) && !hidden);
  expect(listed.toSorted()).toEqual(commands.map(([id]) => id.replaceAll(':', ' ')).toSorted());
  expect(listed[0]).toBe(`${topic} ${first}`);
  expect(stdout, 'a command has no task').not.toMatch(/^COMMANDS$/m);
});

it.each([
  ['kube', ['compose:up', 'containers:rm', 'containers:run', 'lb:up']],
  ['runbook', []],
])('of each command that works with --%s has an example of it', async (flag, rejecting) => {
  const withoutExample = [];
  for (const [id, command] of await loadCommands()) {
    if (!(flag in flagsOf(command))) continue;
    const { stdout } = await shown(id, '--help');
    if (!new RegExp(`^ {2}(\\S+ )?zkd .*--${flag} `, 'm').test(stdout)) withoutExample.push(id);
  }
  expect(withoutExample.toSorted()).toEqual(rejecting);
});

const headingsOf = (help: string) => help.match(/^[A-Z][A-Z ]{4,}$/gm);

it('of a command has its examples and its own flags, and only names the shared ones', async () => {
  const { stdout } = await helped('znode', 'get');
  expect(headingsOf(stdout)).toEqual(['USAGE', 'ARGUMENTS', 'EXAMPLES', 'FLAGS', 'LEARN MORE']);
  expect(stdout).toContain('--pretty');
  expect(stdout).toContain('zkd help connection');
  expect(stdout).not.toMatch(/--tls-ca|ZKD_PRETTY/);
});

it('of a command only counts its advanced flags, which --help-all lists', async () => {
  const { stdout } = await helped('znode', 'watch');
  expect(stdout).toContain('\nADVANCED FLAGS\n  This command has 2 advanced flags, which --help-all lists.\n\n');
  expect(stdout).not.toContain('--own-exit-base');
  const all = await shown('znode', 'watch', '--help-all');
  const [section = ''] = /^ADVANCED FLAGS\n.*?\n\n/ms.exec(all.stdout) ?? [];
  expect(section.match(/(?<=^ {2})--\S+/gm)).toEqual(['--own-exit-base', '--result']);
});

it('of a command ignores its arguments and what follows "--"', async () => {
  const help = await helped('lock', 'run');
  expect(await shown('lock', 'run', '/locks/a', '--wait', '5s', '--help', '--', 'ls', '--help-all')).toEqual(help);
});

it('with --help-all describes every flag of every command, with its variable', async () => {
  for (const [id, command] of await loadCommands()) {
    const { stdout } = await shown(id, '--help-all');
    expect(headingsOf(stdout), id).toContain('EXIT CODES');
    for (const [name, { env, hidden }] of Object.entries(flagsOf(command))) {
      if (hidden) continue;
      expect(stdout, id).toMatch(new RegExp(`^ +(-\\w, )?--(\\[no-\\])?${name}\\s`, 'm'));
      if (env) expect(stdout, id).toContain(`[$${env}]`);
    }
  }
});

it('of a command that does not exist fails like an unknown command', async () => {
  const words = 'Error: Unknown command: zkd cluster statuss\nTry:   zkd cluster status\n       zkd cluster --help\n';
  expect(await helped('cluster', 'statuss')).toEqual({ stdout: '', stderr: words, exitCode: 2 });
  const { stdout, exitCode } = await helped('bogus', '--json');
  expect(exitCode).toBe(2);
  expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'usage', message: 'Unknown command: zkd bogus' } });
});

it.each([
  ['lb rm', /only your own load balancer, pass --cluster\. .* if it can verify the owner/],
  ['znode watch', /for a children event, the children's names, one per line/],
  ['doctor', /--exec-via COMMAND .*? \/bin\/sh command.*? %h is the host, %p the client port, and %% is %/],
])('of %s states the rule %s', async (command, rule) => {
  const { stdout } = await shown(...command.split(' '), '--help-all');
  expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(rule);
});
