/** `config sync --service` for real containers that crash, stop, appear or disappear during the delivery. */
import { describe, expect, it } from 'vitest';
import { docker } from '../../support/scenario.js';
import { BLOCK, useReloadingReplicas } from '../../support/scenarios/reloading-replicas.js';
import { resultOf } from '../../support/zkd.js';

const app = useReloadingReplicas();

const RUN = ['run', '--detach'];
const RUN_WITH_RM = [...RUN, '--rm'];
const containing = (text: string): unknown => expect.stringContaining(text);
const delivered = (container: string) => ({ container, outcome: 'delivered' });

/** Delivers "blue" to the containers, and makes `color` the next value. */
async function prepare(color: string): Promise<void> {
  await app.succeed(...app.syncArgs());
  await app.setColor(color);
}

/** Runs a delivery, and calls `action` while the command in this container runs. */
async function syncWhile(name: string, action: () => Promise<unknown>) {
  const syncing = app.sync(...BLOCK);
  await app.waitForFile(name, '/tmp/begun');
  await action();
  return syncing;
}

describe('a file that crashes a replica of docker run --rm', () => {
  it.each([['--signal HUP'], ['--exec kill -s HUP 1; sleep 60'], ['--restart']])(
    'stops the delivery with %s, and reaches no other replica',
    async (line) => {
      const [first, second] = await Promise.all([app.add(1, ...RUN_WITH_RM), app.add(2, ...RUN_WITH_RM)]);
      await prepare('broken');
      const { exitCode, document } = await app.sync(...line.split(/(?<=^--\w+) /));
      const containers = [
        { container: first, outcome: 'failed', error: containing('the old file could not be restored') },
        { container: second, outcome: 'waiting' },
      ];
      expect({ exitCode, document }).toMatchObject({ exitCode: 9, document: { error: { details: { containers } } } });
      expect([await app.stateOf(second), await app.colorOf(second)]).toEqual(['running', 'blue']);
    },
  );

  it('stops the delivery even after the check of that replica', async () => {
    const [first, second, third] = await Promise.all([
      app.add(1, ...RUN_WITH_RM),
      app.add(2, ...RUN_WITH_RM),
      app.add(3, ...RUN_WITH_RM),
    ]);
    await prepare('broken');
    await app.touch(first, '/tmp/go');
    const result = await syncWhile(second, async () => {
      await docker('kill', '--signal', 'HUP', first);
      await expect.poll(() => app.stateOf(first), { timeout: 60_000 }).toBeUndefined();
      await app.touch(second, '/tmp/go');
    });
    expect(result).toMatchObject({ exitCode: 9, stderr: containing(`${first}: it exited with code 1 after`) });
    expect(await app.colorOf(third)).toBe('blue');
  });

  it('is not tried again by --watch', async () => {
    const [first, second] = await Promise.all([app.add(1, ...RUN_WITH_RM), app.add(2, ...RUN_WITH_RM)]);
    await prepare('broken');
    const watcher = app.start(...app.syncArgs('--signal', 'HUP', '--watch'));
    await watcher.waitForOutput(`rejected by ${first}: it exited with code 1`);
    expect([await app.stateOf(second), await app.colorOf(second)]).toEqual(['running', 'blue']);
  });
});

it('a rollback says that the old file is back, and that the crashed replica runs again', async () => {
  const name = await app.add(1, ...RUN);
  await prepare('broken');
  const { stderr } = await app.sync('--signal', 'HUP');
  expect(stderr).toContain('it exited with code 1; the old file was restored, and the container was started again');
  expect([await app.stateOf(name), await app.colorOf(name)]).toEqual(['running', 'blue']);
});

describe('a replica that somebody else takes away in its turn', () => {
  it.each([['stop'], ['rm --force'], ['kill --signal USR1']])(
    'with docker %s is named, and the next one gets the file',
    async (verb) => {
      const [first, second] = await Promise.all([app.add(1, ...RUN_WITH_RM), app.add(2, ...RUN_WITH_RM)]);
      await app.touch(second, '/tmp/go');
      const result = await syncWhile(first, () => docker(...verb.split(' '), first));
      const document = { containers: [delivered(second)], skipped: [{ container: first }] };
      expect(result).toMatchObject({ exitCode: 0, document, stderr: containing(`${first} is skipped`) });
    },
  );

  it('is named if it was the only one', async () => {
    const name = await app.add(1, ...RUN);
    const { child } = app.start(...app.syncArgs(...BLOCK));
    await app.waitForFile(name, '/tmp/begun');
    await docker('rm', '--force', name);
    expect(resultOf(await child)).toMatchObject({
      exitCode: 0,
      stdout: containing('Updated no container'),
      stderr: containing(`${name} is skipped, because it was stopped or removed`),
    });
  });

  it('leaves no unchecked file in a stopped one, until the command is repeated', async () => {
    const [running, stopped] = await Promise.all([app.add(1, ...RUN), app.add(2, ...RUN)]);
    await prepare('red');
    await docker('stop', stopped);
    const result = await syncWhile(running, () => docker('rm', '--force', running));
    expect(result).toMatchObject({ exitCode: 9, stderr: containing('the container has the old file') });
    expect(await app.colorOf(stopped)).toBe('blue');
    expect(await app.sync(...BLOCK)).toMatchObject({ exitCode: 0, stderr: containing('zkd has not checked') });
    expect(await app.colorOf(stopped)).toBe('red');
  });
});

it('every container of the service is updated or named, whatever its state', async () => {
  const [running, paused, created] = await Promise.all([app.add(1, ...RUN), app.add(2, ...RUN), app.add(3, 'create')]);
  await docker('pause', paused);
  const late = app.nameOf(4);
  const result = await syncWhile(running, async () => {
    await app.add(4, ...RUN);
    for (const name of [late, running]) await app.touch(name, '/tmp/go');
  });
  const containers = [running, created, late].map(delivered);
  const skipped = [{ container: paused, cause: 'it is paused' }];
  const document = { error: { details: { containers, skipped } } };
  expect(result).toMatchObject({ exitCode: 9, document, stderr: containing(paused) });
  for (const name of [running, created, late]) expect(await app.colorOf(name)).toBe('blue');
});

it('Ctrl-C says which file the replica has, and how to finish', async () => {
  const name = await app.add(1, ...RUN, '--health-cmd', 'true', '--health-interval', '1h');
  const { child } = app.start(...app.syncArgs('--exec', 'touch /tmp/begun'));
  await app.waitForFile(name, '/tmp/begun');
  child.kill('SIGINT');
  const { exitCode, stderr } = resultOf(await child);
  expect(exitCode).toBe(130);
  expect(stderr).toMatch(/has the new file, which zkd has not checked.*run the same command again/s);
});
