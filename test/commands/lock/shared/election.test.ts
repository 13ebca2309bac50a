/** What the holders of a lock do if the connection is lost just before their work starts, or when it has ended. */
import { describe, expect, it } from 'vitest';
import { PATH, useFreeLock, world } from '../../../support/fixtures/free-lock.js';
import { stepByStep, type RunOptions } from '../../../support/run-command.js';
import { signalsFromNow } from '../../../support/signals.js';
import { enqueue } from '../../../support/worlds/lock-world.js';

useFreeLock();

const RELEASING = 'Waiting up to';
const COMMAND = ['--', 'sh', '-c', 'exit 42'];
const HOLDERS: readonly [string, string[]][] = [
  ['lock:run', []],
  ['lock:run', ['--permits', '1']],
  ['leader:run', ['--once']],
];

const ownSession = (): { id: string } => ({ id: world.znodes.requests.at(-1)?.sessionId ?? '' });
const listContenders = (): string[] => world.znodes.clients.flatMap(({ ephemerals }) => ephemerals);
const countStarts = (): number => world.watchdog.messages.filter(({ kind }) => kind === 'started').length;
const disconnect = (): void => world.znodes.disconnect(ownSession());
const reconnect = (): void => world.znodes.reconnect(ownSession());

/** Runs each action once, when the output contains its key. */
function onText(actions: Readonly<Record<string, () => void>>): RunOptions {
  const remaining = new Map(Object.entries(actions));
  return {
    onOutput({ stdout, stderr }) {
      for (const [text, action] of remaining)
        if (`${stdout}${stderr}`.includes(text) && remaining.delete(text)) action();
    },
  };
}

/** Runs one action just before each of the first proofs. */
function beforeProofs(...actions: (() => void)[]): void {
  world.znodes.onRequest = ({ path }) => {
    if (path.endsWith('/proof')) actions.shift()?.();
  };
}

const failProof = (): void => world.znodes.failNext('create', 'connection-lost');
const expire = (): void => world.znodes.expire(ownSession());
const breakLock = (): void => listContenders().forEach((node) => world.znodes.remove(node));

function breakUnnoticed(): void {
  failProof();
  breakLock();
}

describe('without a connection,', () => {
  it.each(HOLDERS)('%s %j releases its lock when ZooKeeper is back', async (id, flags) => {
    void world.watchdog.waitForMessage('started').then(disconnect);
    const { exitCode, stderr } = await world.run(id, [PATH, ...flags, ...COMMAND], onText({ [RELEASING]: reconnect }));
    expect([exitCode, listContenders()]).toEqual([42, []]);
    expect(stderr).not.toContain('Warning');
  });

  it.each(HOLDERS)('%s %j stops releasing at a signal, and exits with the code of the command', async (id, flags) => {
    const signal = signalsFromNow();
    void world.watchdog.waitForMessage('started').then(disconnect);
    const interrupt = (): void => {
      signal('SIGTERM');
      setImmediate(reconnect);
    };
    const { exitCode, stderr } = await world.run(id, [PATH, ...flags, ...COMMAND], onText({ [RELEASING]: interrupt }));
    expect([exitCode, listContenders().length]).toEqual([42, 1]);
    expect(stderr).toContain('until it expires');
  });

  it.each([
    ['releases its lock', 0],
    ['leaves the queue', 1],
  ])('lock hold %s after the signal that stops it', async (_, holderCount) => {
    if (holderCount > 0) await enqueue(await world.client('worker-1'), PATH);
    const signal = signalsFromNow();
    const stop = (): void => {
      disconnect();
      signal('SIGTERM');
    };
    const { exitCode } = await world.run('lock:hold', [PATH], onText({ [PATH]: stop, [RELEASING]: reconnect }));
    expect([exitCode, listContenders().length]).toEqual([143, holderCount]);
  });

  it('lock hold does not delay the exit that reports a loss', async () => {
    const { exitCode, stderr } = await world.run('lock:hold', [PATH, '--session-timeout=3s'], stepByStep(disconnect));
    expect(exitCode).toBe(8);
    expect(stderr).not.toContain(RELEASING);
  });

  it.each(HOLDERS)('%s %j does not delay the exit that reports a loss', async (id, flags) => {
    void world.watchdog.waitForMessage('started').then(disconnect).then(world.watchdog.die);
    const { exitCode, stderr } = await world.run(id, [PATH, ...flags, '--', 'sleep', '60']);
    expect(exitCode).toBe(8);
    expect(stderr).not.toContain(RELEASING);
  });
});

describe.each(HOLDERS)('before its command has started, %s %j', (id, flags) => {
  const run = async (wait: string): Promise<number> =>
    (await world.run(id, [PATH, wait, ...flags, ...COMMAND])).exitCode;

  it.each([
    ['is unconfirmed', [failProof]],
    ['has expired', [expire]],
    ['is unconfirmed, and then expires', [failProof, failProof, expire]],
  ])('queues again if the session %s', async (_, faults) => {
    beforeProofs(...faults);
    expect([await run('--wait=3m'), countStarts(), listContenders()]).toEqual([42, 1, []]);
  });

  it.each([
    ['the lock was broken', '--wait=3m', [breakLock]],
    ['the lock was broken while the session was unconfirmed', '--wait=3m', [breakUnnoticed]],
    ['it must not wait', '--no-wait', [failProof]],
    ['the wait ends first', '--wait=300ms', Array.from({ length: 1000 }, () => failProof)],
  ])('exits with 8 if %s', async (_, wait, faults) => {
    beforeProofs(...faults);
    expect([await run(wait), countStarts(), listContenders()]).toEqual([8, 0, []]);
  });

  it('does not queue again after a signal', async () => {
    const signal = signalsFromNow();
    beforeProofs(() => {
      signal('SIGTERM');
      failProof();
    });
    expect([await run('--wait=3m'), countStarts()]).toEqual([8, 0]);
  });
});

describe('after an unconfirmed grant,', () => {
  it('lock hold queues again, and prints only its new znode', async () => {
    const signal = signalsFromNow();
    beforeProofs(failProof);
    const { exitCode, stdout } = await world.run('lock:hold', [PATH], onText({ '-lock-': () => signal('SIGTERM') }));
    expect([exitCode, stdout]).toEqual([143, expect.stringMatching(/^\S+-lock-0+[1-9]\n$/)]);
  });

  it('lock hold --no-wait exits with 6', async () => {
    beforeProofs(failProof);
    expect(await world.run('lock:hold', [PATH, '--no-wait'])).toMatchObject({ exitCode: 6, stdout: '' });
  });

  it('lock run does not wait for its own minimum hold', async () => {
    world.znodes.onRequest = ({ method, path }) => {
      if (method !== 'create' || !path.includes('zkd-hold')) return;
      world.znodes.onRequest = () => undefined;
      world.znodes.failNext('create', 'connection-lost', { applied: true });
      disconnect();
    };
    const argv = [PATH, '--at-least=1h', '--wait=3m', '--session-timeout=3s', ...COMMAND];
    const { exitCode } = await world.run('lock:run', argv, onText({ rejoining: reconnect }));
    expect([exitCode, countStarts()]).toEqual([42, 1]);
  });

  it('leader run --once does not repeat --on-elected', async () => {
    void world.watchdog.waitForMessage('over').then(() => beforeProofs(failProof));
    const { exitCode } = await world.run('leader:run', [PATH, '--once', '--on-elected', 'true', ...COMMAND]);
    expect([exitCode, countStarts()]).toEqual([8, 1]);
  });
});
