/** Behaviour that needs a real process: closed or full streams, and keys pressed at a real terminal. */
// @module-tag script
import { spawn } from 'node:child_process';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openEngine, type Engine } from '../../src/engine/index.js';
import { removeTestEnsemble, testEnsembleName } from '../support/ensembles.js';
import { ZKD } from '../support/machines/machine.js';
import { IMAGE } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const NO_ENGINE = '--docker-host unix:///nowhere/docker.sock';
const bash = (line: string) => execa('bash', ['-c', line], { reject: false, stdin: 'ignore' });

let engine: Engine;
const made: string[] = [];
const newName = (): string => {
  const name = testEnsembleName();
  made.push(name);
  return name;
};
beforeAll(async () => {
  engine = await openEngine();
});
afterAll(async () => {
  for (const name of made) await removeTestEnsemble(engine, name);
  await engine.close();
});

describe('a closed stdout', () => {
  it.each([
    [`cluster ls --json ${NO_ENGINE}`, 5],
    ['cluster bogus --json', 2],
    ['help', 0],
    ['--version', 0],
    ['--version --json', 0],
  ])('%s still exits with %i, and says nothing about the pipe', async (argv, code) => {
    const { stdout, stderr } = await bash(`${ZKD} ${argv} | true; echo \${PIPESTATUS[0]}`);
    const { stderr: usualMessage } = await bash(`${ZKD} ${argv} >/dev/null`);
    expect({ stdout, stderr }).toEqual({ stdout: String(code), stderr: usualMessage });
  });
});

describe('a stdout on a full disk', () => {
  it.each([
    `cluster ls --json ${NO_ENGINE}`,
    'cluster ls --quiet',
    'help',
    'cluster --help',
    '--version',
    '--version --json',
  ])('%s exits with 1 and adds one line', { tags: ['linux'] }, async (argv) => {
    const { exitCode, stderr } = await bash(`${ZKD} ${argv} > /dev/full`);
    const { stderr: usualMessage } = await bash(`${ZKD} ${argv} >/dev/null`);
    expect({ exitCode, stderr: stderr.replace(usualMessage, '').trim() }).toEqual({
      exitCode: 1,
      stderr: expect.stringMatching(/^Error: Cannot write to stdout: ENOSPC.*$/) as string,
    });
  });
});

describe('a closed stderr', () => {
  it('does not change the exit code of a failure', async () => {
    const { stdout } = await bash(`${ZKD} cluster bogus 2>&1 >/dev/null | true; echo \${PIPESTATUS[0]}`);
    expect(stdout).toBe('2');
  });

  it('does not stop the work', async () => {
    const name = newName();
    const up = `${ZKD} cluster up ${name} --size 1 --client-port auto --pull never`;
    expect((await bash(`${up} 2>&1 >/dev/null | head -1 >/dev/null; echo \${PIPESTATUS[0]}`)).stdout).toBe('0');
    expect((await bash(`${ZKD} cluster status ${name}`)).exitCode).toBe(0);
    await removeTestEnsemble(engine, name);
  });
});

it.each([
  ['version', '--version'],
  ['up -h', 'cluster up --help'],
  [`${NO_ENGINE} ps -a -o json`, `cluster ps ${NO_ENGINE} -o json`],
])('runs "%s" as "%s"', async (alias, line) => {
  const { stdout, stderr, exitCode } = await zkd(line.split(' '));
  expect(await zkd(alias.split(' '))).toMatchObject({ stdout, stderr, exitCode });
});

it('prints its version as one document with --json', async () => {
  const { stdout } = await zkd(['--version', '--json']);
  expect(JSON.parse(stdout)).toEqual({
    version: expect.stringMatching(/^\d+\.\d+\.\d+/) as string,
    node: process.version,
    platform: `${process.platform}-${process.arch}`,
  });
});

it.each([
  ['cluster --json', 'zkd cluster COMMAND'],
  ['cluster up --help --json', 'zkd cluster up [NAME]'],
  ['help --json', 'zkd COMMAND'],
])('%s prints help as one document', async (argv, usage) => {
  const { stdout, exitCode } = await zkd(argv.split(' '));
  expect(exitCode).toBe(0);
  expect(JSON.parse(stdout)).toEqual({ help: expect.stringContaining(usage) as string });
});

/** Presses a key once the prompt appears in a pseudo-terminal. Returns the exit code and all output. */
async function answerWith(key: string): Promise<{ exitCode: number | null; text: string }> {
  const child = spawn('script', ['-qec', `${ZKD} cluster status --no-color`, '/dev/null'], {
    env: { ...process.env, TERM: 'xterm', CI: '' },
  });
  let text = '';
  let isPressed = false;
  child.stdout.on('data', (chunk: Buffer) => {
    text += chunk.toString();
    if (isPressed || !text.includes('Which ensemble?')) return;
    isPressed = true;
    child.stdin.write(key);
  });
  const exitCode = await new Promise<number | null>((resolve) => child.on('close', resolve));
  return { exitCode, text };
}

describe('a prompt', () => {
  beforeAll(async () => {
    // Volumes are enough for an ensemble to appear in the prompt, so no container is needed.
    for (const name of [newName(), newName()]) {
      const up = ['cluster', 'up', name, '--size', '1', '--client-port', 'auto', '--image', IMAGE, '--no-wait'];
      for (const args of [up, ['cluster', 'down', name]]) expect(await zkd(args)).toMatchObject({ exitCode: 0 });
    }
  });

  it.each([
    ['Ctrl-C', '\u0003'],
    ['Ctrl-D', '\u0004'],
  ])('that is answered with %s exits with 130', async (_, key) => {
    const { exitCode, text } = await answerWith(key);
    expect(exitCode, text).toBe(130);
    expect(text).toContain('Error: Interrupted');
    expect(text).not.toContain('force closed');
  });
});
