/** Requests that block a server in proportion to its data. */
import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import type { RunOptions } from '../support/run-command.js';
import { createLockWorld, enqueue, type LockWorld } from '../support/worlds/lock-world.js';

useFakeHostPorts();

const MILLION = 1_000_000;
const WARNING = /Warning: .*block/;

let world: LockWorld;
beforeEach(async () => {
  world = await createLockWorld();
  world.znodes.put('/locks/job');
  await enqueue(await world.client('worker-1'), '/locks/job');
  // The inspection of a lock sends `dump` only for a contender without a connection.
  const waiter = await world.client('worker-2');
  await enqueue(waiter, '/locks/job');
  world.znodes.disconnect(waiter);
});

/** Makes the servers report this many znodes, watches and ephemeral znodes. `onWord` sees each word first. */
function serversWith(count: number, onWord?: (word: string) => void): RunOptions['queryServer'] {
  const { probe, probeWith } = world.members;
  return probeWith(async (server, word, options) => {
    onWord?.(word);
    const response = await probe(server, word, options);
    if (word !== 'mntr') return response.replace(/Node count: \d+/, `Node count: ${count}`);
    return `${response.replace(/zk_watch_count.*\n/, '')}zk_watch_count\t${count}\nzk_ephemerals_count\t${count}\n`;
  });
}

describe.each([
  ['session:ls --watches', 'wchc'],
  ['session:ls', 'dump'],
  ['lock:inspect /locks/job', 'dump'],
  ['doctor', 'dump'],
  ['cluster:query wchc', 'wchc'],
  ['cluster:query wchp', 'wchp'],
  ['cluster:query dump', 'dump'],
])('%s', (line, word) => {
  /** Returns what the command has printed by the time that it first sends the word. */
  async function readMessagesBeforeWord(count: number): Promise<string | undefined> {
    const [id = '', ...argv] = line.split(' ');
    let printed = '';
    let before: string | undefined;
    await world.run(id, argv, {
      onOutput: ({ stderr }) => void (printed = stderr),
      queryServer: serversWith(count, (sent) => {
        if (sent === word) before ??= printed;
      }),
    });
    return before;
  }

  it(`warns before it sends ${word} to a server with a long list`, async () => {
    expect(await readMessagesBeforeWord(MILLION)).toMatch(new RegExp(`Warning: .*${MILLION}.*"${word}".*block`));
  });

  it('does not warn about a short list', async () => {
    expect(await readMessagesBeforeWord(1000)).not.toMatch(WARNING);
  });
});

describe('the doctor', () => {
  it('suggests a request that blocks the server only with a warning', async () => {
    const { document } = await world.json('doctor', [], { queryServer: serversWith(MILLION) });
    const fixes = (document['checks'] as { cures: string[] }[]).flatMap((check) => check.cures);
    expect(fixes.filter((text) => /--watches|--count/.test(text))).toEqual([
      expect.stringMatching(/blocks all writes/),
    ]);
  });
});

describe('a count of znodes in a large tree', () => {
  let scans: string[];
  let messagesBeforeScan: string | undefined;

  beforeEach(() => {
    world.znodes.putAll(['/app/small/a/b', '/app/small/c']);
    for (let index = 0; index < 600; index += 1) world.znodes.put(`/app/large/${index}`);
  });

  async function run(id: string, argv: readonly string[], input?: string): Promise<string> {
    let printed = '';
    scans = [];
    messagesBeforeScan = undefined;
    const { exitCode, stdout, stderr } = await world.run(id, argv, {
      input,
      queryServer: serversWith(MILLION),
      onOutput: (output) => void (printed = output.stderr),
      onSession(session) {
        const countBelow = session.countBelow.bind(session);
        session.countBelow = async (path) => {
          if (path === '/' && session.chroot === null) return MILLION;
          scans.push(path);
          // `onOutput` is called in a microtask.
          await Promise.resolve();
          messagesBeforeScan ??= printed;
          return countBelow(path);
        };
      },
    });
    expect(exitCode, stderr).toBe(0);
    if (scans.length === 0) expect(stderr).not.toMatch(WARNING);
    return stdout;
  }

  it('reads small subtrees, and warns before the server scans for a large one', async () => {
    const usage: unknown = JSON.parse(await run('znode:du', ['/app', '--count', '--json']));
    expect(usage).toMatchObject({ root: { nodes: 606 }, entries: [{ nodes: 601 }, { path: '/app/small', nodes: 4 }] });
    expect(scans).toEqual(['/app/large']);
    expect(messagesBeforeScan).toMatch(WARNING);
  });

  it('needs no scan for the only large subtree of the root', async () => {
    const usage: unknown = JSON.parse(await run('znode:du', ['/', '--count', '--json']));
    expect(usage).toMatchObject({ root: { nodes: MILLION + 1 } });
    expect(usage).toHaveProperty('entries.0.path', '/app');
    expect(scans).toEqual([]);
  });

  it('warns for the root of a chroot, which the server has to scan', async () => {
    const argv = ['--connect', '127.0.0.1:2181/app'];
    expect(await run('znode:shell', argv, 'getAllChildrenNumber /\n')).toBe('605\n');
    expect(scans).toEqual(['/']);
    expect(messagesBeforeScan).toMatch(WARNING);
  });

  it('reports in the shell that a znode does not exist, without a scan', async () => {
    const { exitCode, stderr } = await world.run('znode:shell', [], { input: 'getAllChildrenNumber /nope\n' });
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining('does not exist')]);
  });

  it('needs no scan in the shell for the root or for a small subtree', async () => {
    const input = 'getAllChildrenNumber /\ngetAllChildrenNumber /app/small\n';
    expect(await run('znode:shell', [], input)).toBe(`${MILLION}\n3\n`);
    expect(scans).toEqual([]);
  });
});
