/**
 * Tests completion by sending keys to the line editors of real shells, with the built zkd and a real engine. Each
 * completion costs a process, so the candidates themselves are tested in test/commands/completion/ and
 * test/unit/cli/completion.
 */
// @module-tag script
// @module-tag zsh
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { ZKD } from '../support/machines/machine.js';
import { Shell, type ShellName } from '../support/shell.js';
import { docker, useEnsembles } from '../support/scenario.js';
import { removeVolumes } from '../support/volumes.js';
import { resultOf, startZkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const SHELLS = ['bash', 'zsh'] as const satisfies readonly ShellName[];

const RUN = `#!/bin/sh\nexec ${ZKD} "$@"\n`;

const ODD_PATH = '/tab/odd a:b=c@d %s * $(touch ran) `touch ran` \\ ! é日本 "it\'';

let folder: string;
/** The working directory of the shells. */
let cwd: string;
/** The name of an ensemble with three members. */
let cluster: string;
let connect: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-completion-'));
  cwd = join(folder, 'here');
  await mkdir(cwd);
  await writeFile(join(cwd, "odd $(touch ran) 'file.yaml"), '');
  ({ name: cluster, connect } = (await ensembles.share(3)).cluster);
  const session = await openSession({ servers: parseConnectString(connect).servers });
  for (const path of ['/tab', '/tab/leaf', '/tab/twin a', '/tab/twin$b', ODD_PATH])
    await session.create(path, Buffer.alloc(0));
  await session.close();
  const labels = JSON.parse(
    await docker('inspect', '--format', '{{json .Config.Labels}}', `zkd-${cluster}-1`),
  ) as Record<string, string>;
  for (const evil of ['$(touch ran)', '`touch ran`', '; touch ran #', 'a b']) {
    const all = Object.entries({ ...labels, 'zkd.cluster': evil }).flatMap(([key, value]) => [
      '--label',
      `${key}=${value}`,
    ]);
    const volume = await docker('volume', 'create', ...all);
    ensembles.defer(() => removeVolumes(volume));
  }
});
afterAll(() => rm(folder, { recursive: true, force: true }));

describe.each(SHELLS)('%s', (name) => {
  let shell: Shell;
  let command: string;
  /** Makes this the `zkd` that the shell finds. */
  const answerBy = async (script: string): Promise<void> => {
    await writeFile(command, script);
    await chmod(command, 0o755);
  };
  const expectNothingRun = async (): Promise<void> => expect(await readdir(cwd)).not.toContain('ran');

  beforeAll(async () => {
    const bin = join(folder, name);
    await mkdir(bin);
    command = join(bin, 'zkd');
    await answerBy(RUN);
    shell = await Shell.start(name, { path: `${bin}:${process.env['PATH'] ?? ''}`, cwd });
  });
  afterAll(() => shell.close());

  it('completes commands, flags, values and paths', async () => {
    expect(await shell.completed('zkd clu')).toBe('zkd cluster ');
    expect(await shell.completed('zkd cluster up --json')).toBe('zkd cluster up --json ');
    expect(await shell.completed('zkd cluster up --pull=al')).toBe('zkd cluster up --pull=always ');
    expect(await shell.candidates('zkd cluster up --no-')).toEqual([
      '--no-agent',
      '--no-color',
      '--no-create',
      '--no-ephemeral',
      '--no-growable',
      '--no-secure',
      '--no-swarm',
      '--no-wait',
    ]);
    for (const flag of ['--file ', '--file=']) {
      expect(await shell.completed(`zkd cluster up ${flag}od`)).toBe(
        `zkd cluster up ${flag}odd\\ \\$\\(touch\\ ran\\)\\ \\'file.yaml `,
      );
    }
    await expectNothingRun();
  });

  it('completes names of ensembles and ids of members, and never executes the content of labels', async () => {
    const names = await shell.candidates('zkd cluster status ');
    expect(names).toContain(cluster);
    expect(names.filter((word) => !/^[a-z0-9-]+$/.test(word))).toEqual([]);
    expect(await shell.completed(`zkd cluster rm ${cluster} --member 1 --member 2 --member=`)).toBe(
      `zkd cluster rm ${cluster} --member 1 --member 2 --member=3 `,
    );
    await expectNothingRun();
  });

  it('completes paths of znodes, with a slash and no space after a parent', async () => {
    const line = `zkd znode ls --connect ${connect} `;
    expect(await shell.completed(`${line}/ta`)).toBe(`${line}/tab/`);
    expect(await shell.completed(`${line}/tab/le`)).toBe(`${line}/tab/leaf `);
    // These names differ in a special character. zsh inserts the backslash before it, as it does for files.
    expect(await shell.completed(`${line}/tab/tw`)).toBe(`${line}/tab/twin${name === 'zsh' ? '\\' : ''}`);
  });

  it.each(['/tab/o', '"/tab/o', "'/tab/o", String.raw`/tab/odd\ a:b=`])(
    'completes %s to one argument, whatever characters the name has',
    async (typed) => {
      const words = await shell.completedWords(`zkd lock ls --connect=${connect} ${typed}`);
      expect(words).toBe(`<zkd><lock><ls><--connect=${connect}><${ODD_PATH}>`);
      await expectNothingRun();
    },
  );

  it('is silent without an engine', async () => {
    const input = 'zkd cluster status -H unix:///nowhere/docker.sock ';
    expect(await shell.completed(input)).toBe(input);
    expect(shell.screen).not.toMatch(/error|not found/i);
  });

  it('never executes the candidates, whatever they contain', async () => {
    const answer = String.raw`words
x$(touch ran)${'\t'}$(touch ran)
x${'`'}touch ran${'`'}${'\t'}%d:\e[31m
x; touch ran${'\t'}a:b:c
x"$(touch ran)'`;
    await writeFile(`${command}.answer`, `${answer}\n`);
    await answerBy(`#!/bin/sh\nexec cat '${command}.answer'\n`);
    expect(await shell.completed('zkd cluster status x')).toMatch(/^zkd cluster status x/);
    expect((await shell.candidates('zkd cluster status x')).join(' ')).toContain('touch');
    await expectNothingRun();
  });

  it('passes the command line to zkd without executing it', async () => {
    await answerBy(`#!/bin/sh\nprintf '%s\\n' "$*" >>'${command}.asked'\n`);
    await shell.completed('zkd cluster status $(touch ran) `touch ran` --cluster=');
    await shell.completed('zkd cluster status "$(touch ran)');
    expect((await readFile(`${command}.asked`, 'utf8')).replaceAll('"', '').split('\n')).toEqual([
      expect.stringContaining(' -- cluster status $(touch ran) `touch ran` --cluster='),
      expect.stringContaining(' -- cluster status $(touch ran)'),
      '',
    ]);
    await expectNothingRun();
  });

  it('is silent if zkd is missing', async () => {
    await rm(command);
    expect(await shell.completed('zkd cluster st')).toBe('zkd cluster st');
    expect(shell.screen).not.toMatch(/error|not found|no such file/i);
  });
});

describe('an engine that accepts a connection and never responds', () => {
  let server: Server;
  beforeAll(async () => {
    // The server reads the request, but never responds.
    server = createServer((socket) => socket.resume().on('error', () => undefined));
    await new Promise<void>((resolve) => server.listen(join(folder, 'silent.sock'), resolve));
  });
  afterAll(() => new Promise((resolve) => server.close(resolve)));

  it('does not block completion, which exits with the known candidates', async () => {
    const began = performance.now();
    const env = { DOCKER_HOST: `unix://${join(folder, 'silent.sock')}` };
    const result = resultOf(
      await startZkd(['completion', 'candidates', '--shell=zsh', '--', 'cluster', 'status', ''], { env }),
    );
    expect(result).toEqual({ exitCode: 0, stdout: 'words', stderr: '' });
    expect(performance.now() - began).toBeLessThan(5000);
  });
});
