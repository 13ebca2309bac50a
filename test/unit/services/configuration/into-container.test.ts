// @module-tag long
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import type { ContainerDelivery } from '../../../../src/services/configuration/delivery/container-delivery.js';
import { deliverIntoContainer } from '../../../../src/services/configuration/delivery/into-container.js';
import type { AttachedExecOptions, Engine } from '../../../../src/engine/index.js';
import { EngineApiError } from '../../../../src/engine/docker/errors.js';
import { ZkdError } from '../../../../src/errors.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { interceptEngine } from '../../../fakes/intercepted-engine.js';
import { failureOf } from '../../../support/failure-of.js';
import { useQuickTime } from '../../../support/run/quick-time.js';

useQuickTime();

const PATH = '/etc/app.conf';
const file = { path: PATH, mode: 0o600, uid: 7, gid: 8 };

let engine: FakeEngine;
beforeEach(async () => {
  engine = new FakeEngine();
  engine.addImage('app:1', { files: { '/etc/passwd': '' }, user: '1000' });
  await start('app');
});

async function start(name: string): Promise<string> {
  const id = await engine.createContainer({ name, image: 'app:1', restart: 'unless-stopped' });
  await engine.startContainer(id);
  return id;
}

const deliver = (delivery: Partial<ContainerDelivery> = {}, through: Engine = engine) =>
  deliverIntoContainer(through, {
    container: 'app',
    paths: [PATH],
    content: Buffer.from('new'),
    owner: {},
    after: { kind: 'signal', signal: 'HUP' },
    timeoutMs: 2000,
    isSecret: false,
    hasApplied: () => false,
    signal: new AbortController().signal,
    ...delivery,
  });

const fileAt = (path = PATH) => engine.container('app').files.get(path);
const commands = (): string[] =>
  engine.calls.flatMap(({ method, args }) =>
    method === 'attachExec' ? [(args[1] as AttachedExecOptions).command.join(' ')] : [],
  );

describe('a file for a container', () => {
  it("keeps the mode and owner of the old file, and otherwise belongs to the container's user", async () => {
    await deliver({ after: { kind: 'nothing' } });
    expect(fileAt()).toEqual({ content: Buffer.from('new'), mode: 0o644, uid: 1000, gid: 1000 });
    await engine.writeFiles('app', [{ ...file, content: 'old' }]);
    await deliver({ after: { kind: 'nothing' } });
    expect(fileAt()).toMatchObject({ content: Buffer.from('new'), mode: 0o600, uid: 7, gid: 8 });
    await deliver({ after: { kind: 'nothing' }, owner: { mode: 0o400, uid: 3 } });
    expect(fileAt()).toMatchObject({ mode: 0o400, uid: 3, gid: 8 });
  });

  it.each([
    ['has replaced it', { path: PATH, content: 'newer' }, 'newer'],
    ['has completed its delivery', { path: '/etc/.app.conf.zkd-before', content: '' }, 'new'],
  ])('is not rolled back if another process %s', async (_, written, expected) => {
    await engine.writeFiles('app', [{ ...file, content: 'old' }]);
    const overtaken = interceptEngine(engine, async ({ method }) => {
      if (method !== 'attachExec') return;
      await engine.writeFiles('app', [{ ...file, ...written }]);
      throw new ZkdError('timeout', 'The command did not finish');
    });
    await failureOf(deliver({ after: { kind: 'command', line: 'reload' } }, overtaken));
    expect(fileAt()?.content?.toString()).toBe(expected);
  });

  it('causes one notification for several paths, and none if it was already applied', async () => {
    expect(await deliver({ paths: [PATH, '/etc/other'] })).toMatchObject({ isChanged: true });
    expect(fileAt('/etc/other')?.content?.toString()).toBe('new');
    expect(commands()).toEqual(['sh -c kill -s HUP 1']);
    expect(await deliver({ hasApplied: () => true })).toMatchObject({ isChanged: false });
    expect(commands()).toHaveLength(1);
    // A delivery was killed after it wrote the file, and before it notified the program.
    expect(await deliver({ hasApplied: () => false })).toMatchObject({ isChanged: true });
    expect(commands()).toHaveLength(2);
    // The file was edited by hand.
    await engine.writeFiles('app', [{ ...file, content: 'other' }]);
    expect(await deliver({ hasApplied: () => true })).toMatchObject({ isChanged: true });
  });

  it('is rolled back if the command fails or the program becomes unhealthy', async () => {
    await engine.writeFiles('app', [{ ...file, content: 'old' }]);
    engine.onExec = () => ({ exitCode: 1, stderr: Buffer.from('first\nline 3: no such word "hunter2"\n') });
    const line = 'app --reload';
    const failure = await failureOf(deliver({ after: { kind: 'command', line } }));
    expect(failure.message).toBe(
      '"app --reload" exited with code 1: line 3: no such word "hunter2"; the old file was restored',
    );
    expect(fileAt()).toEqual({ content: Buffer.from('old'), mode: 0o600, uid: 7, gid: 8 });
    const secret = await failureOf(deliver({ after: { kind: 'command', line }, isSecret: true }));
    expect(JSON.stringify([secret.message, secret.details, secret.cause])).not.toContain('hunter2');

    engine.onExec = ({ files }) => {
      if (files.get(PATH)?.content?.toString() === 'new') engine.exit('app', 1);
      return {};
    };
    engine.restartDelayMs = 50;
    expect((await failureOf(deliver())).message).toMatch(
      /^it has exited.*, and the engine has restarted it; the old file was restored$/,
    );
    expect(fileAt()?.content?.toString()).toBe('old');

    // A file that did not exist before has to be removed with "rm" inside the container.
    engine.onExec = ({ files }, { command }) => {
      if (command[0] !== 'rm') return { exitCode: 1 };
      files.delete(command.at(-1) ?? '');
      return {};
    };
    const other = deliver({ paths: ['/etc/other'], after: { kind: 'command', line } });
    expect((await failureOf(other)).message).toBe('"app --reload" exited with code 1; the new file was removed');
    expect(fileAt('/etc/other')).toBeUndefined();
  });

  it('is rolled back if the command fails after Ctrl-C', async () => {
    await engine.writeFiles('app', [{ ...file, content: 'old' }]);
    const interruption = new AbortController();
    engine.onExec = () => {
      interruption.abort(new ZkdError('interrupted', 'Interrupted by SIGINT'));
      return { exitCode: 1 };
    };
    const failure = await failureOf(
      deliver({ after: { kind: 'command', line: 'check' }, signal: interruption.signal }),
    );
    expect(failure.message).toBe('"check" exited with code 1; the old file was restored');
    expect(fileAt()?.content?.toString()).toBe('old');
  });

  it('is rolled back by the next delivery if zkd was killed before it was verified', async () => {
    await engine.writeFiles('app', [{ ...file, content: 'old' }]);
    const backupPath = '/etc/.app.conf.zkd-before';
    const paths = [PATH, '/etc/first'];
    const after = { kind: 'command', line: 'check' } as const;
    const killed = interceptEngine(engine, ({ method }) => {
      if (method === 'attachExec')
        throw new ZkdError('engine-unavailable', 'killed', { details: { reason: 'unreachable' } });
    });
    await failureOf(deliver({ paths, after }, killed));
    // The next delivery has different content, and is killed as well.
    await failureOf(deliver({ paths, after, content: Buffer.from('newer') }, killed));
    expect(fileAt()?.content?.toString()).toBe('newer');
    expect(fileAt(backupPath)).toMatchObject({ mode: 0o600, uid: 0 });
    engine.onExec = (_, { command }) => ({ exitCode: command[0] === 'rm' ? 0 : 1 });
    const failure = await failureOf(deliver({ paths, after, content: Buffer.from('newer'), hasApplied: () => true }));
    expect(failure.message).toBe('"check" exited with code 1; the old file was restored');
    expect(fileAt()).toEqual({ content: Buffer.from('old'), mode: 0o600, uid: 7, gid: 8 });
    expect([fileAt('/etc/first'), fileAt(backupPath)]).toEqual([undefined, undefined]);

    // A file that was edited by hand since then does not count as the delivered one.
    await failureOf(deliver({ after }, killed));
    await engine.writeFiles('app', [{ ...file, content: 'by hand' }]);
    await failureOf(deliver({ after }));
    expect(fileAt()?.content?.toString()).toBe('by hand');
    engine.onExec = undefined;
    await deliver({ after });
    expect([fileAt()?.content?.toString(), fileAt(backupPath)]).toEqual(['new', undefined]);
  });

  it('is rolled back if the container cannot start with it, and the container is started again', async () => {
    await engine.writeFiles('app', [{ ...file, content: 'old' }]);
    engine.onStart = (container) => {
      if (container.files.get(PATH)?.content?.toString() !== 'new') return;
      container.state = 'exited';
      throw new EngineApiError(400, 'exec format error');
    };
    expect((await failureOf(deliver({ after: { kind: 'restart' } }))).message).toMatch(
      /exec format error.*; the old file was restored, and the container was started again$/,
    );
    expect(engine.container('app').state).toBe('running');
  });

  it('reaches a container that is replaced or restarted during the delivery', async () => {
    let isOver = false;
    engine.onExec = async () => {
      if (isOver) return {};
      isOver = true;
      await engine.removeContainer('app', { force: true });
      setTimeout(() => void start('app'), 200);
      return { exitCode: 137 };
    };
    const before = engine.container('app').id;
    const { containerId } = await deliver({ after: { kind: 'command', line: 'reload' } });
    expect(containerId).not.toBe(before);
    expect(containerId).toBe(engine.container('app').id);
    expect(fileAt()?.content?.toString()).toBe('new');
  });

  it('reaches the replacement if the delivery fails because the container is being removed', async () => {
    const first = engine.container('app').id;
    engine.onExec = ({ id }, { command }) => {
      if (!command.includes('app --reload') || id !== first) return { exitCode: 0 };
      // Its processes are killed before it is gone.
      setTimeout(() => void engine.removeContainer(first, { force: true }).then(() => start('app')), 150);
      return { exitCode: 137 };
    };
    const { containerId } = await deliver({ after: { kind: 'command', line: 'app --reload' }, timeoutMs: 5000 });
    expect(containerId).not.toBe(first);
    expect(fileAt()?.content?.toString()).toBe('new');
  });

  it('fails after the timeout if the container does not start again', async () => {
    await engine.stopContainer('app', { timeoutMs: 1 });
    expect((await failureOf(deliver({ timeoutMs: 200 }))).message).toMatch(
      /^it is not running \(exited, exit code \d+\), and it did not start again within 200 ms$/,
    );
  });

  it('is signalled through the engine if there is no shell, with a warning', async () => {
    engine.onAttach = (_, { command }) =>
      command[0] === 'app' ? () => 0 : () => `"${command[0]}": executable file not found in $PATH`;
    const { warning } = await deliver({ after: { kind: 'signal', signal: 'USR2' } });
    expect(warning).toContain("disables the container's restart policy");
    expect(engine.calls).toContainEqual({ method: 'killContainer', args: [engine.container('app').id, 'USR2'] });
    expect(await deliver({ after: { kind: 'command', line: 'app reload now' } })).toMatchObject({ isChanged: true });
    expect(commands().at(-1)).toBe('app reload now');
    const failure = await failureOf(deliver({ after: { kind: 'command', line: 'app reload && true' } }));
    expect(failure.message).toContain('the command needs a shell, but the container has none');
  });

  it('fails if the command hangs, which is then killed', async () => {
    engine.onAttach = () => async () => {
      await sleep(60_000);
      return 0;
    };
    const failure = await failureOf(deliver({ after: { kind: 'command', line: 'hang' }, timeoutMs: 100 }));
    expect(failure.message).toContain('"hang" did not finish within 100 ms');
    expect(engine.attached[0]?.calls).toContain('signal KILL');
  });

  it('gets its missing folders, and leaves the existing ones as they are', async () => {
    await engine.writeFiles('app', [{ path: '/srv', mode: 0o750, uid: 7, gid: 8 }]);
    await deliver({ paths: ['/srv/a/b/x', '/srv/a/y'] });
    const created = { mode: 0o755, uid: 0, gid: 0 };
    expect(['/srv', '/srv/a', '/srv/a/b'].map(fileAt)).toMatchObject([
      { mode: 0o750, uid: 7, gid: 8 },
      created,
      created,
    ]);
    expect(fileAt('/srv/a/b/x')?.content?.toString()).toBe('new');
  });

  it('fails with a helpful message if it cannot be written', async () => {
    expect((await failureOf(deliver({ paths: ['/etc'] }))).message).toBe('a folder with that name exists');
  });

  it('is restored if there is no disk space for the new one', async () => {
    await engine.writeFiles('app', [{ ...file, content: 'old' }]);
    let isFull = true;
    const full = interceptEngine(engine, ({ method }) => {
      if (method !== 'writeFiles' || !isFull) return;
      isFull = false;
      engine.container('app').files.delete(PATH);
      throw new ZkdError('failure', 'no space left on device');
    });
    expect((await failureOf(deliver({}, full))).message).toBe('no space left on device');
    expect(fileAt()?.content?.toString()).toBe('old');
  });
});

describe('a rollback that fails', () => {
  const BACKUP = '/etc/.app.conf.zkd-before';
  const after = { kind: 'command', line: 'reload' } as const;
  const content = (): string | undefined => fileAt()?.content?.toString();
  beforeEach(() => engine.writeFiles('app', [{ ...file, content: 'old' }]));

  /** Returns an engine whose disk fills up during the first write. `left` is what remains of the file. */
  function withFullDisk(left: string | undefined): Engine {
    const { files } = engine.container('app');
    const writeFiles: Engine['writeFiles'] = async (id, entries) => {
      const backups = entries.filter(({ path }) => path === BACKUP);
      await engine.writeFiles(id, backups);
      if (backups.length === entries.length) return;
      files.delete(PATH);
      if (left !== undefined) await engine.writeFiles(id, [{ ...file, content: left }]);
      throw new ZkdError('failure', 'no space left on device');
    };
    const others = interceptEngine(engine, () => undefined);
    return new Proxy(others, {
      get: (target, name): unknown => (name === 'writeFiles' ? writeFiles : Reflect.get(target, name)),
    });
  }

  it.each([
    ['no file', undefined, after],
    ['a part of the file', 'ne', after],
    ['no file in a delivery without notification', undefined, { kind: 'nothing' } as const],
  ])('keeps a backup for the next delivery if a full disk leaves %s', async (_, left, notification) => {
    const failure = await failureOf(deliver({ after: notification }, withFullDisk(left)));
    const error = 'the old file could not be restored: no space left on device';
    expect(failure.message).toBe(
      `no space left on device; the rollback failed: ${error}; the backup is kept in "${BACKUP}"`,
    );
    expect(failure.details).toEqual({ failedRollback: { error, backups: [BACKUP] } });

    engine.onExec = (_container, { command }) => ({ exitCode: command[0] === 'rm' ? 0 : 1 });
    expect((await failureOf(deliver({ after }))).message).toContain('the old file was restored');
    expect([content(), fileAt(BACKUP)]).toEqual(['old', undefined]);
  });

  it('is reported if the program cannot be notified again, and the next delivery notifies it', async () => {
    engine.onExec = async () => {
      if (content() === 'old') return { exitCode: 1 };
      engine.container('app').restarts += 1;
      return {};
    };
    const failure = await failureOf(deliver({ after }));
    expect(failure.message).toContain('the rollback failed: the program could not be notified again: "reload" exited');
    expect(failure.details).toMatchObject({ failedRollback: { backups: [BACKUP] } });
    expect(content()).toBe('old');

    engine.onExec = undefined;
    const rerun = await deliver({ after, content: Buffer.from('old'), hasApplied: () => true });
    expect(rerun.isChanged).toBe(true);
    expect(commands()).toHaveLength(3);
    expect(fileAt(BACKUP)).toBeUndefined();
  });

  it('is reported if a new file cannot be removed, although another one is restored', async () => {
    engine.onExec = () => ({ exitCode: 1 });
    const failure = await failureOf(deliver({ after, paths: [PATH, '/etc/other'] }));
    expect(failure.message).toContain('the rollback failed: the new file could not be removed');
    expect(failure.details).toMatchObject({ failedRollback: { backups: [BACKUP, '/etc/.other.zkd-before'] } });
    expect(content()).toBe('old');
  });

  it('is not reported if the failed write has left the old file intact', async () => {
    const readOnly = interceptEngine(engine, ({ method }) => {
      if (method === 'writeFiles') throw new ZkdError('failure', 'read-only file system');
    });
    const failure = await failureOf(deliver({ after }, readOnly));
    expect(failure.message).toBe('the file system at that path is read-only: mount a writable volume');
  });
});
