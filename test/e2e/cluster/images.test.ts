/**
 * Real-world images: with the official layout (which has its release only in PATH), behind a tag that moves, and in a
 * registry that requires a login.
 */
// @module-tag gcc
// @module-tag linux
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { findBuiltImage } from '../../../src/engine/images/built-image.js';
import { openEngine } from '../../../src/engine/index.js';
import { httpServerImage } from '../../support/http-server.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  openImageRegistry,
  savedImage,
  type ImageRegistry,
  type ServedImage,
} from '../../support/machines/image-registry.js';
import { BUILT_IMAGE, IMAGE_3_9 } from '../../support/images.js';
import { openTinyRegistry } from '../../support/machines/tiny-registry.js';
import {
  docker,
  expectFailure,
  expectNothingLeft,
  succeed,
  useEnsembles,
  type UpDocument,
} from '../../support/scenario.js';
import { resultOf, startZkd, zkd } from '../../support/zkd.js';

const LOGIN = 'jane:s3cret';
const NAMES = ['zookeeper', 'bitnami/zookeeper'];
let registry: ImageRegistry;
let folder: string;
let env: Record<string, string>;

// Registered first, so it runs last: the ensembles are removed before their images.
afterAll(async () => {
  registry.close();
  // This includes images that have lost their tag.
  const pulled = await Promise.all(NAMES.map((name) => docker('images', '--quiet', `${registry.host}/${name}`)));
  const ids = new Set(pulled.flatMap((some) => some.split('\n')).filter(Boolean));
  if (ids.size > 0) await docker('rmi', '--force', ...ids);
  await rm(folder, { recursive: true });
});
const ensembles = useEnsembles();

beforeAll(async () => {
  [registry, folder] = await Promise.all([openImageRegistry({ login: LOGIN }), mkdtemp(join(tmpdir(), 'zkd-images-'))]);
  const auths = { [registry.host]: { auth: Buffer.from(LOGIN).toString('base64') } };
  await writeFile(join(folder, 'config.json'), JSON.stringify({ auths }));
  env = { DOCKER_CONFIG: folder };
});

/** Builds a variant of the image that claims to contain `release`. */
function official({ configuration, layers }: ServedImage, release: string): ServedImage {
  const { Env = [], ...config } = configuration.config;
  const path = (variable: string) =>
    variable.replace('/apache-zookeeper', `/apache-zookeeper-${release}-bin/bin:/apache-zookeeper`);
  const changed = { ...config, Labels: {}, Env: Env.map((entry) => (entry.startsWith('PATH=') ? path(entry) : entry)) };
  return { configuration: { ...configuration, config: changed }, layers };
}

itInSoak('pull --always applies a patch release with the same tag, and rejects an older ZooKeeper', async () => {
  const current = await savedImage(IMAGE_3_9);
  const reference = registry.serve('zookeeper:latest', official(current, '3.9.3'));
  const name = ensembles.name();
  const up = (...args: string[]) =>
    succeed<UpDocument>(['cluster', 'up', name, '--pull', 'always', '--yes', '--timeout', '120s', ...args], { env });
  const first = await up('--size', '1', '--client-port', 'auto', '--image', reference, '--heap', '64m');
  expect(first.cluster?.image).toBe(reference);
  expect((await up()).changed).toBe(false);

  registry.serve('zookeeper:latest', official(current, '3.9.99'));
  const { plan } = await up();
  expect(plan.join('\n')).toContain('(another image with the same name)');
  const container = `zkd-${name}-1`;
  expect(await docker('exec', container, 'printenv', 'PATH')).toContain('3.9.99');

  registry.serve('zookeeper:latest', official(current, '3.8.0'));
  const older = { exitCode: 12, code: 'refused', messageParts: ['3.8.0 is older'] };
  await expectFailure(['cluster', 'up', name, '--pull', 'always', '--yes'], older, { env });
  expect(await docker('exec', container, 'printenv', 'PATH')).toContain('3.9.99');
});

it('an image with the layout of another vendor is rejected before anything is created', async () => {
  // Only the image's variables matter, so a small image is enough.
  const { configuration, layers } = await savedImage(await httpServerImage());
  const config = { ...configuration.config, Env: ['BITNAMI_APP_NAME=zookeeper'] };
  const other = registry.serve('bitnami/zookeeper:3.9', { configuration: { ...configuration, config }, layers });
  const name = ensembles.name();
  const result = await zkd(['cluster', 'up', name, '--image', other], { env });
  expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('has the layout of Bitnami') as string });
  expect(await docker('ps', '--all', '--quiet', '--filter', `label=zkd.cluster=${name}`)).toBe('');
});

it('a rate limit of the registry suggests docker login', async () => {
  const limited = await openTinyRegistry({}, { isRateLimited: true });
  onTestFinished(() => limited.close());
  const args = ['cluster', 'up', ensembles.name(), '--client-port', 'auto', '--image', limited.reference];
  const failure = await expectFailure(args, {
    exitCode: 5,
    code: 'engine-unavailable',
    messageParts: ['may raise the limit'],
  });
  expect(failure.suggestions).toContain(`docker login ${limited.reference.split('/')[0]}`);
});

it('Ctrl-C cancels a running pull and leaves nothing behind', async () => {
  const slow = await openTinyRegistry({}, { onHalfLayer: () => new Promise(() => child.kill('SIGINT')) });
  onTestFinished(() => slow.close());
  const name = ensembles.name();
  const child = startZkd(['cluster', 'up', name, '--client-port', 'auto', '--image', slow.reference]);
  expect(resultOf(await child)).toMatchObject({
    exitCode: 130,
    stderr: expect.stringContaining(`Pulling image ${slow.reference} ...`) as string,
  });
  await expectNothingLeft(name);
  expect(await docker('images', '--quiet', slow.reference)).toBe('');
});

it('an image that is derived from a built one is not used as the fallback', { tags: ['apt'] }, async () => {
  const derived = `zkdtest/derived-${process.pid}:3.9`;
  const container = await docker('create', BUILT_IMAGE);
  onTestFinished(async () => {
    await docker('rm', '--volumes', container);
    await docker('rmi', derived);
  });
  await docker('commit', container, derived);
  const engine = await openEngine({});
  onTestFinished(() => engine.close());
  const built = { repositories: ['zkd/zookeeper'], versionLabel: 'zkd.zookeeper.version' };
  const labelled = await engine.listImages({ [built.versionLabel]: true });
  expect(labelled.flatMap(({ references }) => references)).toContain(derived);
  expect(await findBuiltImage(engine, built)).toMatchObject({ reference: BUILT_IMAGE });
});
