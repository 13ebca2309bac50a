/** Installs zkd as users do: with npm, from the archive or from the sources, on the Node of the setup's cache. */
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { REQUIRED_RELEASE } from '../../../bin/lib/build-node.js';
import { CACHE } from './machine.js';
import type { Cluster } from '../scenario.js';
import { zkd } from '../zkd.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
/** The top-level folders that a fresh clone does not need. */
const UNTRACKED = ['.git', 'node_modules', 'dist', '.cache', 'test-results', 'release'];

export interface Packed {
  /** Path of the archive. */
  readonly archive: string;
  readonly files: readonly string[];
}

/** Copies the sources as a fresh clone has them, to a path with a space and an umlaut, and returns that path. */
export async function copySources(folder: string): Promise<string> {
  const copy = join(folder, 'my Entwürfe');
  await cp(root, copy, {
    recursive: true,
    filter: (path) => !(UNTRACKED.includes(basename(path)) && join(root, basename(path)) === path),
  });
  return copy;
}

/** Packs a copy of the sources into `folder`, after an earlier `npm pack` there has been killed. */
export async function pack(folder: string): Promise<Packed> {
  const copy = await copySources(folder);
  await symlink(join(root, 'node_modules'), join(copy, 'node_modules'));
  await mkdir(join(copy, '.cache'));
  await rename(join(copy, 'package.json'), join(copy, '.cache/package.json'));
  await writeFile(
    join(copy, 'package.json'),
    '{ "name": "zkd", "version": "0.1.0", "scripts": { "prepack": "node bin/lib/pack.js", "postpack": "node bin/lib/pack.js" } }',
  );
  // The output of the build precedes the JSON document.
  const { stdout } = await execa('npm', ['pack', '--json', '--pack-destination', folder], { cwd: copy });
  await rm(join(copy, 'node_modules'));
  expect(await readFile(join(copy, 'package.json'), 'utf8')).toBe(await readFile(join(root, 'package.json'), 'utf8'));
  // npm 12 prints an object of packages, and earlier releases print an array.
  const document = JSON.parse(stdout.slice(stdout.search(/^[[{]$/m))) as object;
  const [packed] = Object.values(document) as [{ filename: string; files: { path: string }[] }];
  return {
    archive: join(folder, packed.filename),
    files: packed.files.map(({ path }) => path).sort(),
  };
}

/** Creates a git repository of the sources in `folder`, and returns its URL for npm. */
export async function commitSources(folder: string): Promise<string> {
  // npm cannot handle the space and the umlaut in a URL.
  const copy = join(folder, 'repository');
  await rename(await copySources(folder), copy);
  const git = (...args: string[]) =>
    execa('git', ['-c', 'user.name=zkd', '-c', 'user.email=zkd@localhost', ...args], { cwd: copy });
  await git('init', '--quiet');
  await git('add', '--all');
  await git('commit', '--quiet', '--message', 'All');
  return `git+file://${copy}`;
}

/**
 * Serves an npm registry on loopback until the test ends. It has only a stranger's package with the name zkd. Returns
 * the variables that make npm use it, and the requests so far.
 */
export async function openStrangersRegistry(): Promise<{ env: Record<string, string>; requests: string[] }> {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    const dist = { tarball: `http://${request.headers.host}/zkd.tgz` };
    const versions = { '0.0.1': { name: 'zkd', version: '0.0.1', bin: { zkd: 'index.js' }, dist } };
    response.writeHead(request.url === '/zkd' ? 200 : 404, { 'content-type': 'application/json' });
    response.end(JSON.stringify({ name: 'zkd', 'dist-tags': { latest: '0.0.1' }, versions }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return { env: { npm_config_registry: `http://127.0.0.1:${port}`, npm_config_noproxy: '127.0.0.1' }, requests };
}

/** Returns the variables that npm needs to reach its registry, and nothing else of the caller's configuration. */
async function readRegistryEnv(): Promise<Record<string, string>> {
  const kept = Object.entries(process.env).filter(([name]) => /^(https?_proxy|no_proxy|DOCKER_\w+)$/i.test(name));
  const certificates = process.env['CERTIFICATES_FOR_NPM'] ?? '';
  const { stdout } = await execa('npm', ['config', 'get', 'registry', 'cafile', 'cache']);
  const settings = stdout.split('\n').map((line) => /^(\w+)=(.*)$/.exec(line) ?? []);
  const set = settings.flatMap(([, key = '', value = '']) =>
    value === '' || value === 'null' ? [] : [[`npm_config_${key}`, value]],
  );
  return { ...Object.fromEntries([...kept, ...set]), NODE_EXTRA_CA_CERTS: certificates } as Record<string, string>;
}
let registryEnv: Promise<Record<string, string>> | undefined;

/** An empty home folder with a release of Node and its npm. */
export class Home {
  readonly #registryEnv: Readonly<Record<string, string>>;

  private constructor(
    readonly folder: string,
    registryEnv: Readonly<Record<string, string>>,
    readonly release: number,
  ) {
    this.#registryEnv = registryEnv;
  }

  static async create(): Promise<Home> {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-home-'));
    return new Home(folder, await (registryEnv ??= readRegistryEnv()), REQUIRED_RELEASE);
  }

  /** Returns the same home folder and installations, with another release of Node. */
  with(release: number): Home {
    return new Home(this.folder, this.#registryEnv, release);
  }

  /** The folder of the globally installed package. */
  get package(): string {
    return join(this.folder, 'prefix/lib/node_modules/zkd');
  }

  /** The folder of zkd's compile cache. */
  get compiled(): string {
    return join(this.folder, '.cache/zkd');
  }

  /** Creates a shell script that comes first in `PATH`. */
  async provide(name: string, script: string): Promise<void> {
    const programs = join(this.folder, 'prefix/bin');
    await mkdir(programs, { recursive: true });
    await writeFile(join(programs, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  /** Runs `npm install --global`. */
  install(spec: string, ...flags: string[]) {
    return this.run(['npm', 'install', '--global', ...flags, spec]);
  }

  /** Runs a command with the `PATH` and the environment of this home folder. */
  async run(words: readonly string[], env: Readonly<Record<string, string>> = {}) {
    const prefix = join(this.folder, 'prefix');
    const all = {
      ...this.#registryEnv,
      HOME: this.folder,
      PATH: `${join(prefix, 'bin')}:${join(CACHE, 'node', String(this.release), 'bin')}:${process.env['PATH'] ?? ''}`,
      npm_config_prefix: prefix,
      npm_config_update_notifier: 'false',
      npm_config_audit: 'false',
      // Packages that are already in the cache are not requested again.
      npm_config_prefer_offline: 'true',
      NO_COLOR: '1',
      ...env,
    };
    const options = { env: all, extendEnv: false, reject: false, stdin: 'ignore', cwd: this.folder } as const;
    // env(1) looks the command up in the new PATH, not in that of this process.
    const { exitCode, stdout, stderr } = await execa('/usr/bin/env', words, options);
    return { exitCode, stdout, stderr };
  }

  remove(): Promise<void> {
    return rm(this.folder, { recursive: true, force: true });
  }
}

/** Checks the output of `--version`. `command` is the command line that starts zkd. */
export async function expectVersion(home: Home, command: readonly string[] = ['zkd']): Promise<void> {
  const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { version: string };
  const { stdout, ...result } = await home.run([...command, '--version']);
  expect(result).toEqual({ exitCode: 0, stderr: '' });
  expect(stdout).toMatch(new RegExp(`^zkd/${version} ${process.platform}-${process.arch} node-v${home.release}\\.`));
}

/** Checks the version, a help page and a completion script, each of which is loaded in a different way. */
export async function expectWorking(home: Home, command: readonly string[] = ['zkd']): Promise<void> {
  await expectVersion(home, command);
  const help = await home.run([...command, 'cluster', '--help']);
  expect(help).toMatchObject({ exitCode: 0, stderr: '' });
  expect(help.stdout).toContain('cluster up');
  expect((await home.run([...command, 'completion', 'bash'])).stdout).toContain('complete -F _zkd zkd');
}

/** Runs commands of each kind against a server, to cover code that is loaded lazily or that starts other programs. */
export async function expectCommandsWork(
  home: Home,
  { name, connect }: Pick<Cluster, 'name' | 'connect'>,
): Promise<void> {
  await expectWorking(home);
  const env = { ZKD_CONNECT: connect };
  const key = `on-${home.release}`;
  const run = async (...args: string[]): Promise<string> => {
    const result = await home.run(['zkd', ...args], env);
    expect(result, args.join(' ')).toMatchObject({ exitCode: 0 });
    return result.stdout;
  };
  await run('znode', 'create', `/${key}`, 'data');
  expect((await zkd(['znode', 'get', `/${key}`], { env })).stdout).toBe('data');
  expect(await run('lock', 'run', `/lock-${key}`, '--', 'echo', 'held')).toBe('held');
  expect((await zkd(['config', 'set', `${key}/key`, 'value'], { env })).exitCode).toBe(0);
  expect(await run('config', 'exec', key, '--', 'sh', '-c', 'echo "$key"')).toBe('value');
  expect(JSON.parse(await run('cluster', 'ls', '--json'))).toMatchObject({
    clusters: expect.arrayContaining([expect.objectContaining({ name })]) as unknown,
  });
}
