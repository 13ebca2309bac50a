/** Help follows the same output contract as every other command. */
import { fileURLToPath } from 'node:url';
import { Config } from '@oclif/core/config';
import { expect, it } from 'vitest';
import ZkdHelp from '../../src/cli/help.js';
import { replaceContext } from '../../src/cli/command-context.js';
import { loadCommand } from '../support/commands.js';
import { fakePorts } from '../support/run-command.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Loads a fresh configuration, because oclif changes the command ids in it when it shows help. */
async function fresh() {
  const { ports, stdout, stderr } = fakePorts(new Error('nobody may open the engine'));
  const config = replaceContext(await Config.load({ root: ROOT }), ports);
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
  await new ZkdHelp(config, config.pjson.oclif.helpOptions).showHelp(argv);
  return outcome();
}

it.each([
  [[], '$ zkd [COMMAND]'],
  [['cluster'], '$ zkd cluster COMMAND'],
  [['cluster', 'up'], '$ zkd cluster up [NAME]'],
])('of %j is the same for the help command and --help, in text and in JSON', async (words, usage) => {
  const text = await helped(...words);
  expect(text).toEqual({ stdout: expect.stringContaining(usage) as string, stderr: '', exitCode: 0 });
  expect(await shown(...words, '--help')).toEqual(text);
  const json = await helped(...words, '--json');
  expect(json).toMatchObject({ stderr: '', exitCode: 0 });
  expect(JSON.parse(json.stdout)).toEqual({ help: text.stdout.trimEnd() });
  expect(await shown(...words, '--help', '--json')).toEqual(json);
});

it('of zkd starts with commands to try', async () => {
  expect((await helped()).stdout).toMatch(/^.*\n\nTRY FIRST\n {2}zkd cluster up /);
});

it('of a command has its description and examples before its flags, whose names are in one column', async () => {
  const { stdout } = await helped('cluster', 'down');
  const flags = ['FLAGS', 'GLOBAL FLAGS', 'ENGINE FLAGS'];
  expect(stdout.match(/^[A-Z ]{5,}$/gm)).toEqual([
    'USAGE',
    'ARGUMENTS',
    'DESCRIPTION',
    'EXAMPLES',
    ...flags,
    'EXIT CODES',
  ]);
  expect(new Set(stdout.match(/^ +(-\w, )?--(?=\S+ {2})/gm)?.map(({ length }) => length))).toEqual(new Set([8]));
});

it('of a command that does not exist fails like an unknown command', async () => {
  const words = 'Error: Unknown command: zkd cluster statuss\nTry:   zkd cluster status\n       zkd cluster --help\n';
  expect(await helped('cluster', 'statuss')).toEqual({ stdout: '', stderr: words, exitCode: 2 });
  const { stdout, exitCode } = await helped('bogus', '--json');
  expect(exitCode).toBe(2);
  expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'usage', message: 'Unknown command: zkd bogus' } });
});
