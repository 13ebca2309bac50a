/** Tests `cluster wait` and `cluster status --watch` while other commands change a real ensemble. */
import { spawn } from 'node:child_process';
import { mkdtemp, rm, symlink, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openCountingEngine, type CountingEngine } from '../../support/machines/counting-engine.js';
import { ZKD } from '../../support/machines/machine.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  docker,
  expectHumanFailure,
  expectJsonFailure,
  IMAGE,
  createZnode,
  fetchStatus,
  succeed,
  up,
  useEnsembles,
  type Cluster,
  type StatusDocument,
} from '../../support/scenario.js';
import { linesOnScreen } from '../../support/screen.js';
import { resultOf, startZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let cluster: Cluster;
let name = '';
let container = '';

beforeAll(async () => {
  ({ cluster } = await ensembles.share());
  name = cluster.name;
  container = `zkd-${name}-1`;
});

/** Starts `cluster wait`, and runs `work` as soon as it is waiting. */
async function waitWhile(state: string, work: () => Promise<unknown>, ensemble = name): Promise<unknown> {
  const child = startZkd(['cluster', 'wait', ensemble, '--for', state, '--timeout', '120s', '--json']);
  await new Promise<void>((resolve) => {
    child.stderr.on('data', (chunk: Buffer) => {
      if (chunk.toString().includes(`is ${state} ...`)) resolve();
    });
    void child.then(() => resolve());
  });
  await work();
  const { exitCode, stdout, stderr } = resultOf(await child);
  expect(exitCode, stderr).toBe(0);
  return JSON.parse(stdout);
}

interface Watch {
  /** All documents so far. */
  readonly documents: readonly (StatusDocument & { readonly time: string })[];
  readonly stderr: () => string;
  /** Waits for the first matching document at index `from` or later, and returns its index. */
  until(description: string, predicate: (document: StatusDocument) => boolean, from?: number): Promise<number>;
  end(signal: NodeJS.Signals): Promise<{ readonly exitCode: number; readonly last: unknown }>;
}

function startWatch(env: Readonly<Record<string, string>> = {}): Watch {
  const child = startZkd(['cluster', 'status', name, '--watch', '--interval', '200ms', '--json'], { env });
  ensembles.defer(async () => child.kill('SIGKILL'));
  let text = '';
  let stderrText = '';
  child.stdout.on('data', (chunk: Buffer) => (text += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (stderrText += chunk.toString()));
  const documents = (): (StatusDocument & { readonly time: string })[] =>
    text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as StatusDocument & { readonly time: string });
  return {
    get documents() {
      return documents();
    },
    stderr: () => stderrText,
    async until(description, predicate, from = 0) {
      const find = async (): Promise<number | undefined> => {
        const found = documents().findIndex((document, index) => index >= from && predicate(document));
        return found === -1 ? undefined : found;
      };
      const found = await retryUntil(find, { timeoutMs: 60_000, intervalMs: 50 });
      if (found === undefined) throw new Error(`never seen: ${description}\n${text}\n${stderrText}`);
      return found;
    },
    async end(signal) {
      child.kill(signal);
      const { exitCode } = resultOf(await child);
      return { exitCode, last: documents().at(-1) };
    },
  };
}

describe('wait', () => {
  it('returns immediately if the state is already reached, and reports the duration', async () => {
    const { exitCode, stdout, stderr } = await zkd(['cluster', 'wait', name]);
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toMatch(new RegExp(`^${name}: ready after `));
  });

  // The short form is in test/unit/cluster/actions/lifecycle/wait.test.ts.
  itInSoak('detects that an ensemble stops and starts again', async () => {
    const waited = { cluster: name, tookMs: expect.any(Number) as number };
    expect(await waitWhile('stopped', () => zkd(['cluster', 'stop', name]))).toEqual({ ...waited, for: 'stopped' });
    expect(await waitWhile('ready', () => zkd(['cluster', 'start', name, '--no-wait']))).toEqual({
      ...waited,
      for: 'ready',
    });
    expect(await succeed<StatusDocument>(['cluster', 'status', name])).toMatchObject({ healthy: true });
  });

  it('exits with 130 on SIGINT and with 143 on SIGTERM', async () => {
    for (const [signal, exitCode] of [['SIGINT', 130] as const, ['SIGTERM', 143] as const]) {
      const child = startZkd(['cluster', 'wait', name, '--for', 'gone']);
      child.stderr.on('data', (chunk: Buffer) => {
        if (chunk.toString().includes('is gone ...')) child.kill(signal);
      });
      expectHumanFailure(resultOf(await child), { exitCode, messageParts: [signal] });
    }
  });
});

describe('status --watch', () => {
  it('prints a line when a member is killed and when it is back, and exits with 130', async () => {
    const watch = startWatch();
    const created = await watch.until('the start', ({ healthy }) => healthy);
    expect(created).toBe(0);
    await docker('kill', container);
    const killed = await watch.until('member 1 killed', ({ causes }) =>
      causes.some(({ cause }) => cause.includes('(killed)')),
    );
    expect(watch.documents[killed]).toMatchObject({
      healthy: false,
      causes: [{ member: 1, cause: 'not running: exited with code 137 (killed)' }],
    });
    await docker('start', container);
    await watch.until('all well again', ({ healthy }) => healthy, killed);
    const documents = watch.documents;
    for (const [index, document] of documents.entries()) {
      const before = documents[index - 1];
      if (before) expect({ ...document, time: '' }).not.toEqual({ ...before, time: '' });
    }
    const { exitCode, last } = await watch.end('SIGINT');
    expect(exitCode).toBe(130);
    expect(last).toMatchObject({ error: { code: 'interrupted' } });
  });

  it('prints nothing while only counters change', async () => {
    const engine = await openCountingEngine();
    ensembles.defer(() => engine.close());
    const watch = startWatch({ DOCKER_HOST: engine.url });
    await watch.until('the start', ({ healthy }) => healthy);
    const zxid = async (): Promise<unknown> => (await fetchStatus(name)).cluster.members[0]?.zxid;
    const before = await zxid();
    await createZnode(cluster, '/counted', 'x');
    expect(await zxid()).not.toEqual(before);
    // Wait until the watch has checked at least once more.
    const callCount = engine.calls.length;
    await expect.poll(() => engine.calls.length).toBeGreaterThan(callCount + 10);
    expect(watch.documents).toHaveLength(1);
    expect((await watch.end('SIGTERM')).exitCode).toBe(143);
  });

  it('exits when stdout is closed', async () => {
    const line = `${ZKD} cluster status ${name} --watch --interval 200ms`;
    const watch = (rest: string) =>
      execa('bash', ['-c', `${line} ${rest}; echo "\${PIPESTATUS[0]}"`], { timeout: 20_000, all: true });
    const { stdout, stderr } = await watch('--json | head -1');
    const [document, exitCode] = stdout.split('\n');
    expect(JSON.parse(document ?? '')).toMatchObject({ healthy: true });
    expect({ exitCode, stderr }).toEqual({ exitCode: '0', stderr: '' });
    expect((await watch('| head -2')).stdout).toMatch(new RegExp(`^\\S+Z\n${name}: healthy.*\n0$`));
  });

  it('redraws in place on a terminal, and Ctrl-C ends it with 130', { tags: ['script'] }, async () => {
    const line = `${ZKD} cluster status ${name} --watch --interval 200ms`;
    const child = spawn('script', ['-qec', `stty rows 40 cols 200; ${line}`, '/dev/null'], {
      env: { ...process.env, TERM: 'xterm', CI: '', NO_COLOR: '' },
    });
    ensembles.defer(async () => child.kill('SIGKILL'));
    let text = '';
    let isPressed = false;
    child.stdout.on('data', (chunk: Buffer) => {
      text += chunk.toString();
      if (isPressed || (text.match(/updated at/g) ?? []).length < 3) return;
      isPressed = true;
      child.stdin.write('\u0003');
    });
    expect(await new Promise((resolve) => child.on('close', resolve)), text).toBe(130);
    const screen = linesOnScreen(text.replaceAll('\r\n', '\n'));
    expect(screen.filter((row) => row.includes('healthy'))).toHaveLength(1);
    expect(screen.filter((row) => row.includes('Ctrl-C exits'))).toHaveLength(1);
    expect(text).not.toContain('Error');
  });

  // The short form is in test/commands/cluster/status-watch.test.ts.
  itInSoak('continues through an engine outage, and reports its start and end once', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-watch.'));
    ensembles.defer(() => rm(folder, { recursive: true, force: true }));
    const socket = join(folder, 'docker.sock');
    const open = async (): Promise<CountingEngine> => {
      const engine = await openCountingEngine();
      await symlink(engine.socketPath, socket);
      return engine;
    };
    const first = await open();
    const watch = startWatch({ DOCKER_HOST: `unix://${socket}` });
    await watch.until('the start', ({ healthy }) => healthy);
    await first.close();
    await unlink(socket);
    await expect.poll(() => watch.stderr()).toContain('retrying until it responds');
    await docker('pause', container);
    const second = await open();
    await watch.until('what happened meanwhile', ({ causes }) =>
      causes.some(({ cause }) => cause === 'its container is paused'),
    );
    expect(watch.stderr().match(/retrying/g)).toHaveLength(1);
    expect(watch.stderr().match(/is available again/g)).toHaveLength(1);
    await docker('unpause', container);
    expect((await watch.end('SIGINT')).exitCode).toBe(130);
    await second.close();
  });

  // The short form is in test/commands/cluster/status-watch.test.ts.
  itInSoak('exits with 3 when the ensemble is removed, which wait detects too', async () => {
    const brief = ensembles.name();
    await up(brief, '--size', '1', '--client-port', 'auto', '--image', IMAGE, '--heap', '64m', '--no-wait');
    const watched = startZkd(['cluster', 'status', brief, '--watch', '--interval', '200ms', '--json']);
    await new Promise((resolve) => watched.stdout.once('data', resolve));
    await waitWhile('gone', () => zkd(['cluster', 'down', brief, '--volumes']), brief);
    const { exitCode, stdout } = resultOf(await watched);
    expect(exitCode).toBe(3);
    expect(JSON.parse(stdout.split('\n').at(-1) ?? '')).toMatchObject({
      error: { code: 'not-found', details: { cluster: brief } },
    });
    expectJsonFailure(await zkd(['cluster', 'wait', brief, '--json']), {
      exitCode: 3,
      code: 'not-found',
      messageParts: [brief],
    });
    expect(await succeed(['cluster', 'wait', brief, '--for', 'gone'])).toMatchObject({ for: 'gone' });
  });
});
