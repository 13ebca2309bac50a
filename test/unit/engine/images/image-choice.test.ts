import { existsSync } from 'node:fs';
import { Readable } from 'node:stream';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { causeOf, formatFailure, toFailure } from '../../../../src/cli/failure.js';
import type { Style } from '../../../../src/cli/terminal/style.js';
import { chooseImage, type ImageRequest } from '../../../../src/engine/images/image-choice.js';
import { imageCalls } from '../../../../src/engine/docker/images.js';
import type { DockerLink } from '../../../../src/engine/docker/link.js';
import { ZkdError } from '../../../../src/errors.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { failureOf } from '../../../support/failure-of.js';

const BUILT_IMAGE = { labels: { 'zkd.zookeeper.version': '3.9.3' } };

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});

function choose(engine: FakeEngine, request: Partial<ImageRequest> = {}) {
  const progressLines: string[] = [];
  const notes: string[] = [];
  const choice = chooseImage(engine, {
    explicitImage: undefined,
    pull: 'missing',
    signal: new AbortController().signal,
    observer: {
      start: (step) => progressLines.push(step),
      update: (_, note) => notes.push(note),
      end() {},
      warn: (text) => progressLines.push(`warning: ${String(text)}`),
    },
    ...request,
  });
  return { choice, progressLines, notes };
}

const pulls = (engine: FakeEngine): unknown[] =>
  engine.calls.filter(({ method }) => method === 'pullImage').map(({ args }) => args[0]);

describe('a local image', () => {
  it('is used without contacting a registry', async () => {
    const engine = new FakeEngine();
    engine.addImage('zookeeper:3.9');
    const { choice, progressLines } = choose(engine);
    expect(await choice).toMatchObject({
      wanted: 'zookeeper:3.9',
      used: 'zookeeper:3.9',
      id: expect.stringMatching(/^sha256:/) as string,
    });
    expect(progressLines).toEqual([]);
    expect(pulls(engine)).toEqual([]);
  });

  it('is still pulled with policy "always", and there is no fallback if that fails', async () => {
    const engine = new FakeEngine();
    engine.addImage('zookeeper:3.9', BUILT_IMAGE);
    engine.onPull = () => ({});
    await choose(engine, { pull: 'always' }).choice;
    expect(pulls(engine)).toEqual(['zookeeper:3.9']);
    engine.onPull = () => 'toomanyrequests: slow down';
    const failure = await failureOf(choose(engine, { pull: 'always' }).choice);
    expect(failure).toMatchObject({ code: 'engine-unavailable', details: { reason: 'image-unavailable' } });
    expect(failure.message).toContain('toomanyrequests: slow down');
  });
});

describe('an image that is missing', () => {
  it('is pulled', async () => {
    const engine = new FakeEngine();
    engine.onPull = () => ({ labels: { from: 'registry' } });
    const { choice, progressLines } = choose(engine, { explicitImage: 'elsewhere:1' });
    expect(await choice).toMatchObject({ wanted: 'elsewhere:1', used: 'elsewhere:1' });
    expect(progressLines).toEqual(['pull image elsewhere:1']);
  });

  it('is pulled with its progress in bytes', async () => {
    const megabyte = 1024 ** 2;
    const engine = new FakeEngine();
    engine.onPull = (_, report) => {
      report({ downloadedBytes: 0, totalBytes: null, isDownloaded: false });
      report({ downloadedBytes: 3 * megabyte, totalBytes: null, isDownloaded: false });
      report({ downloadedBytes: 40 * megabyte, totalBytes: 110 * megabyte, isDownloaded: false });
      report({ downloadedBytes: 110 * megabyte, totalBytes: 110 * megabyte, isDownloaded: true });
      return {};
    };
    const { choice, notes } = choose(engine);
    await choice;
    expect(notes).toEqual([
      'waiting for the registry',
      '3 MB downloaded',
      '40 MB of 110 MB downloaded',
      '110 MB downloaded, extracting',
    ]);
  });

  it('is not pulled with policy "never"', async () => {
    const engine = new FakeEngine();
    engine.addImage('zkd/zookeeper:3.9', BUILT_IMAGE);
    const failure = await failureOf(choose(engine, { explicitImage: 'elsewhere:1', pull: 'never' }).choice);
    expect(failure).toMatchObject({ code: 'engine-unavailable', details: { image: 'elsewhere:1' } });
    expect(failure.message).toMatch(/"elsewhere:1" is not available: .*never/);
    expect(pulls(engine)).toEqual([]);
  });

  it('fails with the engine’s reason and without a fallback if it was specified explicitly', async () => {
    const engine = new FakeEngine();
    engine.addImage('zkd/zookeeper:3.9', BUILT_IMAGE);
    engine.onPull = () => 'manifest for elsewhere:1 not found';
    const failure = await failureOf(choose(engine, { explicitImage: 'elsewhere:1' }).choice);
    expect(failure.code).toBe('engine-unavailable');
    expect(failure.message).toContain('manifest for elsewhere:1 not found');
    const explicitFailure = await failureOf(choose(engine, { explicitImage: 'zookeeper:3.9' }).choice);
    expect(explicitFailure.code).toBe('engine-unavailable');
  });
});

describe('an unavailable default image', () => {
  it('falls back to the newest locally built image, with a warning that has the reason', async () => {
    const engine = new FakeEngine();
    engine.addImage('zkd/zookeeper:3.8', { labels: { 'zkd.zookeeper.version': '3.8.4' } });
    engine.addImage('zkd/zookeeper:3.10', { labels: { 'zkd.zookeeper.version': '3.10.0' } });
    engine.addImage('zkd/zookeeper:3.9', BUILT_IMAGE);
    engine.addImage('zookeeper-of-others:9', {});
    const { choice, progressLines } = choose(engine);
    expect(await choice).toMatchObject({ wanted: 'zookeeper:3.9', used: 'zkd/zookeeper:3.10' });
    expect(progressLines[1]).toBe(
      'warning: Image zookeeper:3.9 is not available (registry unreachable); using zkd/zookeeper:3.10 instead',
    );
  });

  it.each([
    ['dial tcp: lookup registry.invalid on 10.0.0.2:53: server misbehaving', 'registry unreachable'],
    ['dial tcp 192.0.2.1:443: connect: network is unreachable', 'registry unreachable'],
    ['net/http: request canceled while waiting for connection', 'registry unreachable'],
    ['proxyconnect tcp: dial tcp 192.0.2.1:3128', 'proxyconnect tcp: dial tcp 192.0.2.1:3128'],
    ['toomanyrequests: slow down', 'toomanyrequests: slow down'],
    ['x509: certificate signed by unknown authority', 'x509: certificate signed by unknown authority'],
  ])('reports "%s" as "%s" if it falls back', async (engineMessage, reason) => {
    const engine = new FakeEngine();
    engine.addImage('zkd/zookeeper:3.9', BUILT_IMAGE);
    engine.onPull = () => engineMessage;
    const { choice, progressLines } = choose(engine);
    await choice;
    expect(progressLines[1]).toContain(`(${reason})`);
  });

  it('also falls back with policy "never"', async () => {
    const engine = new FakeEngine();
    engine.addImage('zkd/zookeeper:3.9', BUILT_IMAGE);
    expect(await choose(engine, { pull: 'never' }).choice).toMatchObject({ used: 'zkd/zookeeper:3.9' });
  });

  it('falls back to an image in the repository that ZKD_IMAGE_REPOSITORY names', async () => {
    const engine = new FakeEngine();
    engine.addImage('team/zookeeper:3.9', BUILT_IMAGE);
    expect((await failureOf(choose(engine).choice)).code).toBe('engine-unavailable');
    vi.stubEnv('ZKD_IMAGE_REPOSITORY', 'team/zookeeper');
    expect(await choose(engine).choice).toMatchObject({ used: 'team/zookeeper:3.9' });
  });

  it('fails if there is no locally built image', async () => {
    const engine = new FakeEngine();
    engine.addImage('zookeeper-of-others:9', {});
    expect((await failureOf(choose(engine).choice)).code).toBe('engine-unavailable');
  });

  it('has no fallback if the engine itself is unreachable', async () => {
    const engine = new FakeEngine();
    engine.addImage('zkd/zookeeper:3.9', BUILT_IMAGE);
    engine.failNext('pullImage', new ZkdError('engine-unavailable', 'gone', { details: { reason: 'unreachable' } }));
    expect(await failureOf(choose(engine).choice)).toMatchObject({
      message: 'gone',
      details: { reason: 'unreachable' },
    });
  });
});

describe('the error of an unavailable image', () => {
  const SETUP = 'Run bin/setup --yes in a clone of zkd';
  const suggestionsOf = async (request: Partial<ImageRequest>, engine = new FakeEngine()) =>
    (await failureOf(choose(engine, request).choice)).suggestions;

  it('prints the reason once', async () => {
    const error = await failureOf(choose(new FakeEngine()).choice);
    const style = { bad: String, faint: String, strong: String } as unknown as Style;
    const text = formatFailure(toFailure(error, 'cluster up', []), causeOf(error), style);
    expect(text.match(/no such host/g)).toHaveLength(1);
  });

  it('suggests the set-up after a failed pull where that can build the image', async () => {
    const canBuild = existsSync('/etc/debian_version');
    expect((await suggestionsOf({})).includes(SETUP)).toBe(canBuild);
  });

  it('suggests the set-up on macOS only if zkd has not tried the same pull', async () => {
    vi.stubGlobal('process', Object.create(process, { platform: { value: 'darwin' } }));
    expect(await suggestionsOf({})).not.toContain(SETUP);
    expect(await suggestionsOf({ pull: 'never' })).toContain(SETUP);
  });

  it('does not suggest the set-up with --pull always, for an explicit image, or over ssh', async () => {
    expect(await suggestionsOf({ pull: 'always' })).not.toContain(SETUP);
    expect(await suggestionsOf({ explicitImage: 'elsewhere:1' })).not.toContain(SETUP);
    const remote = new FakeEngine();
    remote.endpoint = { kind: 'ssh', url: 'ssh://box', remoteHost: 'box', source: 'DOCKER_HOST' };
    expect(await suggestionsOf({}, remote)).not.toContain(SETUP);
  });
});

describe('a pull that hangs', () => {
  function hangingEngine(): FakeEngine {
    vi.useFakeTimers();
    const engine = new FakeEngine();
    engine.addImage('zkd/zookeeper:3.9', BUILT_IMAGE);
    engine.onPull = () => new Promise(() => undefined);
    return engine;
  }

  it('of the default image is cancelled after five seconds without progress', async () => {
    const { choice, progressLines } = choose(hangingEngine());
    let chosen: unknown;
    void choice.then((value) => (chosen = value));
    await vi.advanceTimersByTimeAsync(4900);
    expect(chosen).toBeUndefined();
    await vi.advanceTimersByTimeAsync(200);
    expect(chosen).toMatchObject({ used: 'zkd/zookeeper:3.9' });
    expect(progressLines[1]).toContain('no progress within 5 s');
  });

  it('gets its five seconds after a credential helper has responded', async () => {
    const engine = hangingEngine();
    const docker = {
      withSignal: (signal: AbortSignal) => ({
        async createImage() {
          await new Promise((resolve) => setTimeout(resolve, 4000));
          signal.throwIfAborted();
          engine.addImage('zookeeper:3.9');
          return Readable.from([]);
        },
      }),
    };
    const link = { attempt: (_: string, call: (client: unknown) => unknown) => call(docker) } as unknown as DockerLink;
    const calls = imageCalls(link, async () => {
      await new Promise((resolve) => setTimeout(resolve, 7000));
      return { registry: 'docker.io', credentials: null, problem: null };
    });
    engine.pullImage = (reference, options) => calls.pullImage(reference, options);
    const { choice } = choose(engine);
    await vi.advanceTimersByTimeAsync(11_000);
    expect(await choice).toMatchObject({ used: 'zookeeper:3.9' });
  });

  it('is waited for if there is no fallback', async () => {
    vi.useFakeTimers();
    const engine = new FakeEngine();
    engine.onPull = () => new Promise((resolve) => setTimeout(resolve, 3600_000, {}));
    const { choice } = choose(engine);
    await vi.advanceTimersByTimeAsync(3600_000);
    expect(await choice).toMatchObject({ used: 'zookeeper:3.9' });
  });

  it('is waited for despite a fallback while it makes slow progress', async () => {
    const engine = hangingEngine();
    engine.onPull = async (_, report) => {
      for (let minute = 1; minute <= 10; minute += 1) {
        report({ downloadedBytes: minute, totalBytes: 10, isDownloaded: false });
        await new Promise((resolve) => setTimeout(resolve, 60_000));
      }
      return {};
    };
    const { choice } = choose(engine);
    await vi.advanceTimersByTimeAsync(600_000);
    expect(await choice).toMatchObject({ used: 'zookeeper:3.9' });
  });

  it('is cancelled in favour of the fallback two minutes after its last progress', async () => {
    const engine = hangingEngine();
    engine.onPull = (_, report) => {
      report({ downloadedBytes: 1, totalBytes: 10, isDownloaded: false });
      return new Promise(() => undefined);
    };
    const { choice, progressLines } = choose(engine);
    await vi.advanceTimersByTimeAsync(120_000);
    expect(await choice).toMatchObject({ used: 'zkd/zookeeper:3.9' });
    expect(progressLines[1]).toContain('no progress within 120 s');
  });

  it('of an explicit image is not cancelled', async () => {
    const { choice } = choose(hangingEngine(), { explicitImage: 'elsewhere:1' });
    let settled = false;
    choice.then(
      () => (settled = true),
      () => (settled = true),
    );
    await vi.advanceTimersByTimeAsync(60_000);
    expect(settled).toBe(false);
  });

  it('can be interrupted, and no fallback is used', async () => {
    const stop = new AbortController();
    const { choice } = choose(hangingEngine(), { signal: stop.signal });
    const failure = failureOf(choice);
    await vi.advanceTimersByTimeAsync(1000);
    stop.abort(new ZkdError('interrupted', 'Interrupted by SIGINT'));
    expect((await failure).code).toBe('interrupted');
  });
});
