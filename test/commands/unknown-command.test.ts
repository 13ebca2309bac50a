import type { Config } from '@oclif/core/config';
import { describe, expect, it } from 'vitest';
import hook from '../../src/hooks/command-not-found.js';
import { replaceContext } from '../../src/cli/command-context.js';
import { fakePorts } from '../support/run-command.js';

const KNOWN = ['cluster:up', 'cluster:down', 'cluster:status', 'znode:get', 'znode:acl:get'];

/** Calls the hook as oclif does, with a configuration that knows three commands and runs none. */
async function unknown(id: string, argv: string[] = [], tty = false) {
  const run: string[] = [];
  const config = {
    options: {},
    commands: KNOWN.map((known) => ({ id: known, hidden: false })),
    topics: [{ name: 'cluster' }, { name: 'containers' }, { name: 'znode' }, { name: 'znode:acl' }],
    runCommand: (called: string, words: string[]) => run.push([called, ...words].join(' ')),
  } as unknown as Config;
  const { ports, stdout, stderr, openings } = fakePorts(new Error('nobody may open the engine'), { tty });
  try {
    await hook.call({} as never, { id, argv, config: replaceContext(config, ports), context: {} as never });
    return { stdout: stdout(), stderr: stderr(), exitCode: process.exitCode, run, openings };
  } finally {
    process.exitCode = undefined;
  }
}

it('a credential after a known command reaches that command without its password', async () => {
  expect((await unknown('cluster:down:digest:al:s3cret')).run).toEqual(['cluster:down digest']);
});

describe('an unknown command', () => {
  it('exits with 2 and suggests a similar command on stderr, without running it', async () => {
    for (const tty of [false, true]) {
      const { stdout, stderr, exitCode, run, openings } = await unknown('cluster:stauts', [], tty);
      expect({ stdout, exitCode, run, openings }).toEqual({ stdout: '', exitCode: 2, run: [], openings: [] });
      expect(stderr).toContain('Unknown command: zkd cluster stauts');
      expect(stderr).toContain('zkd cluster status');
      expect(stderr).toContain('zkd cluster --help');
    }
  });

  it('is one document with --json, and also a message on stderr', async () => {
    const { stdout, stderr, exitCode } = await unknown('cluster:stauts', ['--json']);
    expect({ stderr, exitCode }).toEqual({ stderr: (await unknown('cluster:stauts')).stderr, exitCode: 2 });
    expect(JSON.parse(stdout)).toEqual({
      error: {
        code: 'usage',
        message: 'Unknown command: zkd cluster stauts',
        exitCode: 2,
        suggestions: ['zkd cluster status', 'zkd cluster --help'],
        details: {},
      },
    });
  });

  it('is affected by --json only before --', async () => {
    expect((await unknown('cluster:doen', ['--', '--json'])).stdout).toBe('');
  });

  it('is compared by its own words, not by the topic before them', async () => {
    expect((await unknown('cluster:bogus')).stderr).toBe(
      'Error: Unknown command: zkd cluster bogus\nTry:   zkd cluster --help\n',
    );
  });

  it('is separated from the following arguments, which oclif passes as part of its name', async () => {
    const { stderr, exitCode } = await unknown('znode:gett:/app');
    expect(exitCode).toBe(2);
    expect(stderr).toBe('Error: Unknown command: zkd znode gett /app\nTry:   zkd znode get\n       zkd znode --help\n');
  });

  it.each([
    ['-server', 'Pass the servers to each command: zkd znode ls / --connect HOST:PORT'],
    ['deleteall:/app/', 'zkd znode rm PATH --recursive'],
    ['setacl:/app/', 'zkd znode acl set'],
    ['znode:grep:jdbc', 'zkd znode find PATH --data REGEX --lines'],
    ['upconfig', 'To upload a folder: zkd znode import FOLDER PATH'],
    ['context:use:prod', 'To give a ZooKeeper a name: zkd remote add NAME --connect HOST:PORT'],
    ['zk-shell', 'For a prompt that accepts the commands of zkCli.sh: zkd znode shell'],
    ['cluster:stat', 'zkd cluster query stat'],
    ['cluster:delete:zk', 'zkd cluster down NAME'],
    ['cluster:upgrade', 'zkd cluster up NAME --image REFERENCE --no-create'],
    ['cluster:prune', 'To find the ensembles that are stopped: zkd cluster ls'],
    ['containers:stats', 'docker stats CONTAINER'],
    ['cluster:compact', 'To remove old snapshots and transaction logs: zkd cluster purge NAME'],
    ['put:key', 'zkd znode set --parents'],
    ['backup:zk', 'zkd cluster backup'],
    ['cluster:stats', 'For CPU and memory: docker stats $(zkd cluster ps NAME -q)'],
    ['destroy', 'To remove an ensemble with its data: zkd cluster down NAME --volumes'],
    ['containers:maint:web', 'zkd containers drain CONTAINER'],
    ['confd', 'zkd config render TEMPLATE --out FILE'],
  ])('of another tool, %s, first suggests %s', async (id, pointer) => {
    const { stderr, exitCode, run } = await unknown(id);
    expect({ exitCode, run }).toEqual({ exitCode: 2, run: [] });
    expect(stderr.split('\n')[1]).toBe(`Try:   ${pointer}`);
  });

  it.each(['addauth:digest:bob:hunter2', 'znode:sett:/password:hunter2', '--password=hunter2', '-phunter2'])(
    'does not repeat the secret in %s',
    async (id) => {
      for (const argv of [[], ['--json']]) {
        const { stdout, stderr } = await unknown(id, argv);
        expect(stdout + stderr).toContain('Unknown command');
        expect(stdout + stderr).not.toContain('hunter2');
      }
    },
  );

  it('that resembles no known command only suggests the help', async () => {
    const { stderr } = await unknown('frobnicate');
    expect(stderr).toBe('Error: Unknown command: zkd frobnicate\nTry:   zkd --help\n');
  });
});
