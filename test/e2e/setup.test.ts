import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { chmod, cp, mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ZK_CLI } from '../support/clients/external-clients.js';
import { ENGINE_SOCKET } from '../support/machines/machine.js';
import { ENGINES, pretend, Sandbox } from '../support/machines/setup-sandbox.js';
import { openTinyRegistry } from '../support/machines/tiny-registry.js';
import { isSoak } from '../support/run/long-forms.js';

/** Runs bin/setup with a user id that no account has. */
const AS_USER = ['setpriv', '--reuid=64123', '--regid=64123', '--clear-groups', 'bash'];
const INSTALLERS = ['apt-get', 'dpkg', 'npm'];

describe('bin/setup', { tags: ['root'] }, () => {
  let sandbox: Sandbox;
  beforeAll(async () => {
    sandbox = await Sandbox.create();
  });
  afterAll(() => sandbox.destroy());

  it('rejects an unknown argument with exit code 2', async () => {
    const result = await sandbox.setup(['--yess']);
    expect(result.exitCode).toBe(2);
    expect(result.stderr).toContain('setup: unknown argument: --yess');
  });

  describe('on a machine with an engine and images', () => {
    // The machine's own engine, as found by the usual rules.
    const machineEngine = {
      ZKD_SETUP_ENGINE_DIR: '',
      DOCKER_HOST: process.env['DOCKER_HOST'],
      DOCKER_CONFIG: process.env['DOCKER_CONFIG'],
    };
    const failInstallers = async () => {
      for (const name of INSTALLERS) await sandbox.shim(name, 'exit 1');
    };

    /** Creates a cache with everything in the machine's cache except these parts. */
    const cacheWithout = async (...missing: string[]): Promise<string> => {
      const cache = await mkdtemp(join(sandbox.folder, 'cache-'));
      await mkdir(join(cache, 'node'));
      for (const part of [
        'npm-client',
        'curator',
        'kazoo',
        'kerberos',
        'podman',
        'docker-compose',
        'actionlint',
        'python',
        'kubernetes',
        'solr',
        'node/24',
        'node/26',
      ])
        if (!missing.includes(part)) await symlink(join(sandbox.cache, part), join(cache, part));
      return cache;
    };
    /** Creates a folder with a fake `node` that reports this release. */
    const nodeOf = async (release: number): Promise<string> => {
      const folder = join(sandbox.folder, `node-${release}`);
      await mkdir(join(folder, 'bin'), { recursive: true });
      await writeFile(join(folder, 'bin/node'), `#!/bin/sh\necho v${release}.1.0\n`, { mode: 0o755 });
      return folder;
    };

    it('retries an installation that failed, and builds', async () => {
      const working = await readFile(join(sandbox.folder, 'shims/npm'), 'utf8');
      await sandbox.shim('npm', 'mkdir -p node_modules; exit 1');
      const failed = await sandbox.setup([], machineEngine);
      expect(failed.exitCode).toBe(1);
      expect(failed.stderr).toContain('setup: the step "dependencies" failed');
      const install = 'npm ci --ignore-scripts --no-audit --no-fund';
      expect(await sandbox.calls()).toEqual([install]);

      await writeFile(join(sandbox.folder, 'shims/npm'), working);
      const result = await sandbox.setup([], machineEngine);
      expect(result).toMatchObject({ exitCode: 0, stderr: '' });
      expect(result.stdout, 'what only tests need').not.toMatch(
        /^(client|curator|kazoo|kerberos|podman|docker|compose|node) /m,
      );
      expect(await sandbox.calls()).toEqual([install, 'npm run build']);
    });

    it('lists each missing package once', async () => {
      const path = await sandbox.pathWithout(['python3', 'make', 'javac', 'apt-get']);
      await rm(join(sandbox.folder, 'shims/apt-get'), { force: true });
      const { exitCode, stderr } = await sandbox.setup(['--with-tests'], {
        ...machineEngine,
        PATH: path,
        ZKD_ALL_TESTS: '1',
      });
      expect(exitCode).toBe(5);
      expect(stderr).toContain('missing: make default-jdk-headless python3 (');
    });

    it('provides only the programs and images of the short run for that run', async () => {
      await failInstallers();
      const PATH = await sandbox.pathWithout(['python3', 'javac', 'zsh']);
      const result = await sandbox.setup(['--yes', '--with-short-tests'], { ...machineEngine, PATH });
      expect(result).toMatchObject({ exitCode: 0, stderr: '' });
      expect(result.stdout).toMatch(/^packages +none missing$/m);
      expect(result.stdout).toMatch(/^images +\S+:3\.9 is there$/m);
      expect(result.stdout).not.toMatch(
        /^(client|curator|kazoo|kerberos|podman|compose|node|kubernetes|solr) |:3\.8 /m,
      );
    });

    it('calls no package manager if everything is installed', async () => {
      await failInstallers();
      const result = await sandbox.setup(['--yes', '--with-tests'], machineEngine);
      expect(result).toMatchObject({ exitCode: 0, stderr: '' });
      for (const line of [
        /^packages +none missing$/m,
        /^engine +Docker Engine .* answers on /m,
        /^dependencies +up to date$/m,
        /^images +\S+:3\.8 is there$/m,
        /^images +\S+:3\.9 is there$/m,
        /^images +\S+:3\.9\.3 is there$/m,
        /^images +\S*haproxy:2\.6 is there$/m,
        /^client +the npm package zookeeper is in /m,
        /^curator +its jars are in /m,
        /^kazoo +it is in /m,
        /^kerberos +its KDC is in /m,
        /^podman +it is in /m,
        /^docker +the docker CLI is there$/m,
        /^compose +docker compose is in \S+$/m,
        /^actionlint +it is in /m,
        /^python +Ruff and mypy are in /m,
        /^kubernetes +its programs are in /m,
        /^solr +Solr and Kafka are in /m,
      ]) {
        expect(result.stdout).toMatch(line);
      }
      expect(await sandbox.calls()).toEqual([]);
    });

    it('reinstalls only an incomplete kazoo and a release of Node from another source, and only once', async () => {
      const cache = await cacheWithout('kazoo', 'node/26');
      await mkdir(join(cache, 'kazoo'), { recursive: true });
      const node = await nodeOf(26);
      await cp(node, join(cache, 'node/26'), { recursive: true });
      await writeFile(join(cache, 'node/26/old'), '');
      await writeFile(join(cache, 'node/26/.zkd-setup'), '');
      await failInstallers();
      await sandbox.shim('micromamba', `while [ "$1" != --prefix ]; do shift; done; cp -r ${node} "$2"`);

      const package_ = join(sandbox.folder, 'python3-kazoo');
      const modules = join(package_, 'usr/lib/python3/dist-packages');
      for (const folder of [join(package_, 'DEBIAN'), join(modules, 'kazoo')]) await mkdir(folder, { recursive: true });
      const control = 'Package: python3-kazoo\nVersion: 1\nArchitecture: all\nMaintainer: a\nDescription: a\n';
      await writeFile(join(package_, 'DEBIAN/control'), control);
      for (const file of ['kazoo/client.py', 'six.py']) await writeFile(join(modules, file), '');
      await execa('dpkg-deb', ['--build', package_]);
      await sandbox.shim(
        'apt-get',
        `case $* in indextargets*) echo Debian bookworm file:/nowhere;; download*) cp ${package_}.deb .;; esac`,
      );

      for (const expectedLine of [/^kazoo +unpacking it into \S+\/kazoo$/m, /^kazoo +it is in \S+\/kazoo$/m]) {
        const result = await sandbox.setup(['--with-tests'], { ...machineEngine, ZKD_CACHE_DIR: cache });
        expect(result).toMatchObject({ exitCode: 0, stderr: '' });
        expect(result.stdout).toMatch(expectedLine);
      }
      const calls = await sandbox.calls();
      expect(calls.filter((call) => !call.startsWith('apt-get indextargets ')).sort()).toEqual([
        'apt-get download -qq python3-kazoo python3-six',
        'apt-get update -qq',
        `micromamba create --yes --prefix ${cache}/node/26 --override-channels --channel conda-forge nodejs=26`,
      ]);
      expect((await readdir(join(cache, 'node/26'))).sort()).toEqual(['.zkd-setup', 'bin']);
      expect((await readdir(join(cache, 'kazoo'))).sort()).toEqual(['.zkd-setup', 'kazoo', 'six.py']);
    });

    it('downloads the official Node if conda-forge is unavailable, and rejects an archive with a wrong checksum', async () => {
      const cache = await cacheWithout('node/26');
      await failInstallers();
      // The layout of https://nodejs.org/dist.
      const dist = join(sandbox.folder, 'dist/latest-v26.x');
      await mkdir(dist, { recursive: true });
      const archive = `node-v26.1.0-${process.platform}-${process.arch}.tar.gz`;
      await execa('tar', ['-czf', join(dist, archive), '-C', join(await nodeOf(26), '..'), 'node-26']);
      const sums = async (sum: string) => {
        const others = ['node-v26.1.0-headers.tar.gz', 'node-v26.1.0.tar.gz'].map(
          (name) => `${'0'.repeat(64)}  ${name}`,
        );
        await writeFile(join(dist, 'SHASUMS256.txt'), [...others, `${sum}  ${archive}`, ''].join('\n'));
      };
      const server = createHttpServer((request, response) =>
        createReadStream(join(sandbox.folder, 'dist', request.url ?? ''))
          .on('error', () => response.writeHead(404).end())
          .pipe(response),
      ).listen(0, '127.0.0.1');
      await once(server, 'listening');
      const { port } = server.address() as AddressInfo;
      await rm(join(sandbox.folder, 'shims/micromamba'), { force: true });
      const env = {
        ...machineEngine,
        ZKD_CACHE_DIR: cache,
        ZKD_NODE_ARCHIVES: `http://127.0.0.1:${port}`,
        PATH: await sandbox.pathWithout(['micromamba']),
      };

      await sums('1'.repeat(64));
      const refused = await sandbox.setup(['--with-tests'], env);
      expect(refused.exitCode).toBe(1);
      expect(refused.stderr).toContain(`${archive} does not have the checksum that SHASUMS256.txt lists`);
      expect(refused.stderr).toContain('setup: the step "node" failed');
      await expect(readdir(join(cache, 'node/26'))).rejects.toThrow('ENOENT');

      await sums(
        createHash('sha256')
          .update(await readFile(join(dist, archive)))
          .digest('hex'),
      );
      const result = await sandbox.setup(['--with-tests'], env);
      server.close();
      expect(result).toMatchObject({ exitCode: 0, stderr: '' });
      expect((await readdir(join(cache, 'node/26'))).sort()).toEqual(['.zkd-setup', 'bin']);
    });

    it('downloads the official actionlint, and requires it only with ZKD_ALL_TESTS', async () => {
      const cache = await cacheWithout('actionlint');
      await failInstallers();
      await rm(join(sandbox.folder, 'shims/micromamba'), { force: true });
      onTestFinished(async () => {
        await rm(join(sandbox.folder, 'shims/curl'));
        await sandbox.calls();
      });
      const env = { ...machineEngine, ZKD_CACHE_DIR: cache, PATH: await sandbox.pathWithout(['micromamba']) };

      await sandbox.shim('curl', 'exit 6');
      const offline = await sandbox.setup(['--with-tests'], env);
      expect(offline).toMatchObject({ exitCode: 0, stderr: '' });
      expect(offline.stdout).toMatch(/^actionlint +left out: curl exited with 6$/m);
      expect(await sandbox.setup(['--with-tests'], { ...env, ZKD_ALL_TESTS: '1' })).toMatchObject({ exitCode: 1 });

      // The layout of a release on GitHub.
      const release = await mkdtemp(join(sandbox.folder, 'release-'));
      await writeFile(join(release, 'actionlint'), '');
      const archives = ['amd64', 'arm64'].map((architecture) => `actionlint_1.7.12_linux_${architecture}.tar.gz`);
      for (const archive of archives) await execa('tar', ['-czf', archive, 'actionlint'], { cwd: release });
      const { stdout: checksums } = await execa('sha256sum', archives, { cwd: release });
      await writeFile(join(release, 'actionlint_1.7.12_checksums.txt'), checksums);
      await sandbox.shim('curl', `while [ "$1" != --output ]; do shift; done; cp "${release}/\${3##*/}" "$2"`);
      expect(await sandbox.setup(['--with-tests'], env)).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await readdir(join(cache, 'actionlint/bin'))).toEqual(['actionlint']);
    });

    it("installs Python's venv and PyYAML, which Debian packages separately", { tags: ['root', 'apt'] }, async () => {
      await failInstallers();
      await sandbox.shim('dpkg-query', 'echo not-installed');
      onTestFinished(() => rm(join(sandbox.folder, 'shims/dpkg-query')));
      const { stdout } = await sandbox.setup(['--yes', '--with-tests'], machineEngine);
      await sandbox.calls();
      expect(stdout).toMatch(/^packages +installing python3-venv python3-yaml$/m);
    });

    it('installs Ruff and mypy with pip if conda-forge is unavailable, and retries after a failure', async () => {
      const cache = await cacheWithout('python');
      await rm(join(sandbox.folder, 'shims/micromamba'), { force: true });
      onTestFinished(() => rm(join(sandbox.folder, 'shims/python3')));
      const env = { ...machineEngine, ZKD_CACHE_DIR: cache, PATH: await sandbox.pathWithout(['micromamba']) };
      await sandbox.shim('python3', `mkdir -p "\${3:?}/bin" && cp ${sandbox.folder}/shims/pip "$3/bin"`);

      await sandbox.shim('pip', 'exit 1');
      expect((await sandbox.setup(['--with-tests'], env)).stdout).toMatch(/^python +left out: \S+ exited with 1$/m);
      await sandbox.calls();
      await sandbox.shim('pip', 'exit 0');
      expect(await sandbox.setup(['--with-tests'], env)).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await sandbox.calls()).toEqual([
        `python3 -m venv ${cache}/python`,
        expect.stringMatching(/^pip install .* ruff==\S+ mypy==\S+$/),
      ]);
    });

    it('downloads the official Kubernetes and etcd, and rejects a program with a wrong checksum', async () => {
      const cache = await cacheWithout('kubernetes');
      await failInstallers();
      await rm(join(sandbox.folder, 'shims/micromamba'), { force: true });
      onTestFinished(async () => {
        await rm(join(sandbox.folder, 'shims/curl'));
        await sandbox.calls();
      });
      const PATH = await sandbox.pathWithout(['micromamba']);
      const env = { ...machineEngine, ZKD_CACHE_DIR: cache, ZKD_ALL_TESTS: '1', PATH };

      // Kubernetes releases single programs, and etcd an archive with one folder.
      const release = await mkdtemp(join(sandbox.folder, 'release-'));
      const programs = [
        'kube-apiserver',
        'kube-controller-manager',
        'kube-proxy',
        'kube-scheduler',
        'kubectl',
        'kubelet',
      ];
      for (const program of programs) {
        await writeFile(join(release, program), program);
        await writeFile(join(release, `${program}.sha256`), createHash('sha256').update(program).digest('hex'));
      }
      await mkdir(join(release, 'etcd-release'));
      await writeFile(join(release, 'etcd-release/etcd'), '');
      const archives = ['amd64', 'arm64'].map((architecture) => `etcd-v3.6.5-linux-${architecture}.tar.gz`);
      for (const archive of archives) await execa('tar', ['-czf', archive, 'etcd-release'], { cwd: release });
      const { stdout: checksums } = await execa('sha256sum', archives, { cwd: release });
      await writeFile(join(release, 'SHA256SUMS'), checksums);
      await sandbox.shim('curl', `while [ "$1" != --output ]; do shift; done; cp "${release}/\${3##*/}" "$2"`);

      await writeFile(join(release, 'kubelet'), 'damaged');
      const damaged = await sandbox.setup(['--with-tests'], env);
      expect(damaged.exitCode).toBe(1);
      expect(damaged.stderr).toContain('kubelet does not have the checksum');

      await writeFile(join(release, 'kubelet'), 'kubelet');
      expect(await sandbox.setup(['--with-tests'], env)).toMatchObject({ exitCode: 0, stderr: '' });
      expect((await readdir(join(cache, 'kubernetes/bin'))).sort()).toEqual(['etcd', ...programs]);
      expect((await stat(join(cache, 'kubernetes/bin/kubectl'))).mode & 0o777).toBe(0o755);
    });

    it('downloads the official Solr and Java, and leaves them out if a checksum is wrong', async () => {
      const cache = await cacheWithout('solr');
      await failInstallers();
      await rm(join(sandbox.folder, 'shims/micromamba'), { force: true });
      onTestFinished(async () => {
        await rm(join(sandbox.folder, 'shims/curl'));
        await sandbox.calls();
      });
      const PATH = await sandbox.pathWithout(['micromamba']);
      const env = { ...machineEngine, ZKD_CACHE_DIR: cache, ZKD_ALL_TESTS: '', PATH };

      // Both projects release an archive with one folder, and a file with its checksum and its name.
      const release = await mkdtemp(join(sandbox.folder, 'release-'));
      const publish = async (archive: string, program: string, checksum: string[], suffix: string) => {
        await mkdir(join(release, program, 'bin'), { recursive: true });
        await writeFile(join(release, program, 'bin', program), program);
        await execa('tar', ['-czf', archive, program], { cwd: release });
        const { stdout } = await execa('env', [...checksum, archive], { cwd: release });
        await writeFile(join(release, `${archive}${suffix}`), stdout);
      };
      for (const architecture of ['x64', 'aarch64']) {
        const archive = `OpenJDK25U-jdk_${architecture}_linux_hotspot_25.0.2_10.tar.gz`;
        await publish(archive, 'java', ['sha256sum'], '.sha256.txt');
      }
      await sandbox.shim('curl', `while [ "$1" != --output ]; do shift; done; cp "${release}/\${3##*/}" "$2"`);

      await publish('solr-10.0.0.tgz', 'solr', ['sha512sum', '--binary'], '.sha512');
      await writeFile(join(release, 'solr-10.0.0.tgz'), 'damaged');
      const damaged = await sandbox.setup(['--with-tests'], env);
      expect(damaged).toMatchObject({ exitCode: 0, stderr: '' });
      expect(damaged.stdout).toMatch(/^solr +left out: solr-10\.0\.0\.tgz does not have the checksum/m);
      expect(await sandbox.setup(['--with-tests'], { ...env, ZKD_ALL_TESTS: '1' })).toMatchObject({ exitCode: 1 });

      await publish('solr-10.0.0.tgz', 'solr', ['sha512sum', '--binary'], '.sha512');
      expect(await sandbox.setup(['--with-tests'], env)).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await readFile(join(cache, 'solr/libexec/apache-solr/bin/solr'), 'utf8')).toBe('solr');
      expect(await readFile(join(cache, 'solr/bin/java'), 'utf8')).toBe('java');
    });

    it("installs Compose's own release if micromamba is missing", async () => {
      const cache = await cacheWithout('docker-compose');
      await failInstallers();
      await rm(join(sandbox.folder, 'shims/micromamba'), { force: true });
      onTestFinished(async () => {
        await rm(join(sandbox.folder, 'shims/curl'));
        await sandbox.calls();
      });
      const checksum = createHash('sha256').update('compose').digest('hex');
      const answer = `case "$3" in *.sha256) echo "${checksum} *docker-compose" ;; *) printf compose ;; esac >"$2"`;
      await sandbox.shim('curl', `while [ "$1" != --output ]; do shift; done; ${answer}`);
      const PATH = await sandbox.pathWithout(['micromamba']);
      const result = await sandbox.setup(['--with-tests'], { ...machineEngine, ZKD_CACHE_DIR: cache, PATH });
      expect(result).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await readFile(join(cache, 'docker-compose/bin/docker-compose'), 'utf8')).toBe('compose');
    });

    it('pulls the image of ZKD_TEST_IMAGE, and fails if that does not exist', async () => {
      await failInstallers();
      const registry = await openTinyRegistry({ 'zkd.test': 'setup' });
      onTestFinished(async () => {
        registry.close();
        await execa('docker', ['rmi', registry.reference], { reject: false });
      });
      const setup = (image: string) => sandbox.setup(['--with-tests'], { ...machineEngine, ZKD_TEST_IMAGE: image });

      expect((await setup(registry.reference)).stdout).toContain(`pulled ${registry.reference}`);
      await execa('docker', ['image', 'inspect', registry.reference]);
      const missing = await setup(`${registry.reference}-missing`);
      expect(missing.exitCode).toBe(5);
      expect(missing.stderr).toContain(`${registry.reference}-missing cannot be pulled: `);
    });

    it('builds again when a source is newer than the build', async () => {
      await failInstallers();
      await writeFile(join(sandbox.repo, 'src/new.ts'), '');
      await sandbox.setup([], machineEngine);
      expect(await sandbox.calls()).toEqual(['npm run build']);
    });
  });

  it.each(['20.20.0', '25.9.0'])('rejects Node %s before it does anything', async (version) => {
    for (const name of INSTALLERS) await sandbox.shim(name, 'exit 1');
    const { exitCode, stdout, stderr } = await sandbox.setup(['--yes'], pretend('process.versions', 'node', version));
    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    expect(stderr).toContain(`26 or later. This is v${version}.`);
    expect(await sandbox.calls()).toEqual([]);
  });

  describe('on a machine without a responding engine', () => {
    beforeAll(async () => {
      // The setup installs the dependencies and builds zkd before it looks for an engine.
      await sandbox.shimNpm();
      await sandbox.setup([], { DOCKER_CONTEXT: 'elsewhere' });
      await sandbox.calls();
    });
    const refused = async (
      args: readonly string[],
      env: Record<string, string | undefined>,
      command?: readonly string[],
    ) => {
      for (const name of INSTALLERS) await sandbox.shim(name, 'exit 1');
      const result = await sandbox.setup(args, env, command);
      expect(result.exitCode).toBe(5);
      expect(result.stderr).toMatch(/^setup: /);
      expect(await sandbox.calls(), 'nothing may be installed').toEqual([]);
      return result.stderr;
    };

    it('does not replace an engine that DOCKER_HOST names', async () => {
      const stderr = await refused(['--yes'], { DOCKER_HOST: `unix://${sandbox.folder}/nothing.sock` });
      expect(stderr).toContain(`DOCKER_HOST is unix://${sandbox.folder}/nothing.sock, and no engine answers there`);
      expect(stderr).toContain('unset DOCKER_HOST');
    });

    it('reports that it does not support ssh, and suggests a command that works without it', async () => {
      const stderr = await refused(['--yes'], { DOCKER_HOST: 'ssh://127.0.0.1:1' });
      expect(stderr).toContain('DOCKER_HOST is ssh://127.0.0.1:1, but setup does not support ssh');
      expect(stderr).toMatch(/\n {2}node bin\/run\.js cluster up --bind ADDRESS /);
    });

    it('does not replace an engine that a context names', async () => {
      const stderr = await refused(['--yes'], { DOCKER_CONTEXT: 'elsewhere' });
      expect(stderr).toContain('Docker context "elsewhere" does not exist');
    });

    it('asks for the correction of a broken Docker configuration, which no other selection would repair', async () => {
      const folder = join(sandbox.repo, 'broken-docker');
      await mkdir(folder);
      await writeFile(join(folder, 'config.json'), '{broken');
      const stderr = await refused(['--yes'], { DOCKER_CONFIG: folder });
      expect(stderr).toContain('config.json: it is not valid JSON; correct or remove that file');
      expect(stderr).not.toContain('docker context use');
    });

    it('does not install an engine without --yes', async () => {
      const stderr = await refused([], { PATH: await sandbox.pathWithout(ENGINES) });
      expect(stderr).toContain('setup was not told to install one');
      expect(stderr).toContain('bin/setup --yes');
      expect(stderr).toContain('apt-get install --yes --no-install-recommends docker.io');
    });

    it('does not install a second one besides Podman', async () => {
      const path = await sandbox.pathWithout(ENGINES);
      await symlink('/bin/true', join(path, 'podman'));
      expect(await refused(['--yes'], { PATH: path })).toContain(
        'podman is installed: setup does not install a second engine',
      );
    });

    it('reports that it cannot install an engine on a system without apt', async () => {
      const path = await sandbox.pathWithout([...ENGINES, 'apt-get']);
      await rm(join(sandbox.folder, 'shims/apt-get'), { force: true });
      const result = await sandbox.setup(['--yes'], { PATH: path });
      expect(result.exitCode).toBe(5);
      expect(result.stderr).toContain('setup can install one on Debian and Ubuntu only');
    });

    it('reports a socket that it has no permission to use', async () => {
      const server = createServer().listen(sandbox.socket);
      await once(server, 'listening');
      await chmod(sandbox.socket, 0o000);
      await chmod(sandbox.engine, 0o777);
      const stderr = await refused(['--yes'], {}, AS_USER);
      server.close();
      expect(stderr).toContain(`permission denied on unix://${sandbox.socket}`);
      expect(stderr).toContain('usermod -aG docker');
    });
  });
});

it(
  'bin/setup installs what it can for an ordinary user without apt, with and without an engine',
  { tags: ['root'] },
  async () => {
    const sandbox = await Sandbox.create();
    onTestFinished(() => sandbox.destroy());
    const PATH = await sandbox.pathWithout([...ENGINES, 'apt-get', 'zsh', 'micromamba', 'curl']);
    await execa('chown', ['--recursive', '64123', sandbox.folder]);
    const env = { PATH, HOME: sandbox.folder, ZKD_CACHE_DIR: undefined, XDG_CACHE_HOME: undefined };
    const setup = (more = {}, user = AS_USER) => sandbox.setup(['--yes', '--with-tests'], { ...env, ...more }, user);
    expect(await setup({ ZKD_ALL_TESTS: '1' })).toMatchObject({ exitCode: 5 });
    expect(await setup()).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^engine +none/m) as string });
    expect(await sandbox.calls()).toContain('npm run build');

    const inDockerGroup = AS_USER.with(3, `--groups=${(await stat(ENGINE_SOCKET)).gid}`);
    const { exitCode, stdout, stderr } = await setup({ DOCKER_HOST: `unix://${ENGINE_SOCKET}` }, inDockerGroup);
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toMatch(/^packages +missing.* zsh/m);
    expect(stdout, 'a download that only root can use').not.toMatch(/^kubernetes /m);
    expect(stdout).toMatch(/^node +left out: curl is not installed$/m);
    expect(await readdir(join(sandbox.folder, '.cache/zkd-setup'))).toContain('docker-compose');
  },
);

// test/soak/setup.test.ts covers the real images and damaged ones. bin/setup also rebuilds the images of this machine
// when their build scripts change.
describe('bin/setup --yes with an engine of its own', { tags: ['root'] }, () => {
  let sandbox: Sandbox;
  /** Returns a build script that instantly creates an empty image for each name. */
  const builder = (answers: string, names: string) => `#!/bin/bash
case \${1:-} in --hash) echo 1; exit;; ${answers}; exit;; esac
engine() { node "${sandbox.repo}/bin/lib/engine.mjs" "$@"; }
for name in ${names}; do engine tag "$(tar -c -T /dev/null | engine import 'LABEL zkd.build=1')" "$name"; done
`;
  beforeAll(async () => {
    sandbox = await Sandbox.create();
    const images = join(sandbox.repo, 'bin/images');
    await writeFile(join(images, 'build'), builder('--base) echo zkd/base', '"${@/#/zkd/zookeeper:}"'));
    await writeFile(join(images, 'haproxy/build'), builder('--image) echo zkd/haproxy:2.6', 'zkd/haproxy:2.6'));
  });
  afterAll(() => sandbox.destroy());
  const setup = async () =>
    sandbox.setup(['--yes', '--quickstart'], {
      PATH: await sandbox.pathWithout(ENGINES.filter((name) => name !== 'dockerd')),
    });

  it('starts the engine despite the stale files of a killed one, and builds the missing images', async () => {
    await sandbox.leaveStaleFiles();
    expect(await setup()).toMatchObject({ exitCode: 0, stderr: '' });
    const images = await sandbox.docker('images', '--format', '{{.Repository}}:{{.Tag}}');
    expect(images.split('\n').sort()).toEqual(['zkd/haproxy:2.6', 'zkd/zookeeper:3.8', 'zkd/zookeeper:3.9']);
    expect((await setup()).stdout.match(/^images +\S+ is there$/gm)).toHaveLength(3);
  });

  it('starts an installed engine although podman is installed too', async () => {
    await sandbox.killEngine();
    const path = await sandbox.pathWithout(ENGINES.filter((name) => name !== 'dockerd'));
    await symlink('/bin/true', join(path, 'podman'));
    expect(await sandbox.setup(['--yes', '--quickstart'], { PATH: path })).toMatchObject({ exitCode: 0, stderr: '' });
  });

  it('moves the broken data of its own engine aside, and starts with an empty engine', async () => {
    await sandbox.killEngine();
    await writeFile(join(sandbox.engine, 'data/volumes/metadata.db'), 'broken');
    // The first test covers building the images. This one is only about the engine.
    await rm(join(sandbox.repo, 'bin/images'), { recursive: true });
    const result = await setup();
    expect(result.stdout).toMatch(/^engine +its data was broken; started with none, the old is in .*\/data\.broken-/m);
    expect(result.stdout).toMatch(/^engine +Docker Engine .* answers on /m);
  });
});

describe.each(isSoak ? ['3.8', '3.9'] : ['3.9'])('the image of ZooKeeper %s', (release) => {
  const asUser = [
    '--user',
    '1000:1000',
    '--cap-drop',
    'ALL',
    '--security-opt',
    'no-new-privileges',
    '--network',
    'none',
  ];
  const containers: string[] = [];
  let image = '';

  const docker = async (...args: string[]) => {
    // With its own timeout, a command that hangs is named in the failure.
    const result = await execa('docker', args, { all: true, timeout: 60_000 });
    return result.all;
  };
  const create = async (...args: string[]) => {
    const id = await docker('create', '--label', 'zkd.test=setup', ...args);
    containers.push(id);
    return id;
  };
  /** Waits until the server reports a mode. Polls inside the container, because a docker command per poll is costly. */
  const waitForMode = async (id: string) => {
    const probe = 'exec 3<>/dev/tcp/localhost/2181 && printf srvr >&3 && timeout 5 cat <&3';
    const wait = `until [[ $( (${probe}) 2>/dev/null) == *Mode:* ]]; do sleep 0.1; done`;
    const { exitCode } = await execa('docker', ['exec', id, 'timeout', '30', 'bash', '-c', wait], {
      reject: false,
      timeout: 60_000,
    });
    if (exitCode !== 0) throw new Error(`no mode in 30 s:\n${await docker('logs', id)}`);
  };

  beforeAll(async () => {
    const official = await execa('docker', ['image', 'inspect', `zookeeper:${release}`], { reject: false });
    image = official.exitCode === 0 ? `zookeeper:${release}` : `zkd/zookeeper:${release}`;
  });
  afterEach(async () => {
    if (containers.length > 0) await docker('rm', '--force', '--volumes', ...containers.splice(0));
  });

  it('writes ZOO_* variables to zoo.cfg, logs INFO to stdout, serves zkCli.sh and exits on SIGTERM', async () => {
    const env = [
      'ZOO_MY_ID=7',
      'ZOO_TICK_TIME=1234',
      'ZOO_SERVERS=server.7=localhost:2888:3888;2181',
      'ZOO_4LW_COMMANDS_WHITELIST=*',
    ];
    env.push('ZOO_CFG_EXTRA=minSessionTimeout=1000 maxSessionTimeout=50000', 'ZK_SERVER_HEAP=200');
    const id = await create(...asUser, ...env.flatMap((entry) => ['--env', entry]), image);
    await docker('start', id);
    await waitForMode(id);

    const config = (await docker('exec', id, 'cat', '/conf/zoo.cfg')).split('\n');
    expect(config).toEqual(
      expect.arrayContaining([
        'dataDir=/data',
        'dataLogDir=/datalog',
        'tickTime=1234',
        'server.7=localhost:2888:3888;2181',
        '4lw.commands.whitelist=*',
        'minSessionTimeout=1000',
        'maxSessionTimeout=50000',
      ]),
    );
    expect(await docker('exec', id, 'cat', '/data/myid')).toBe('7');
    expect(await docker('exec', id, 'sh', '-c', "tr '\\0' ' ' </proc/1/cmdline")).toMatch(/^\S*java .*-Xmx200m /);
    // In the images that bin/setup builds, Java loads its classes from an archive.
    const maps = await docker('exec', id, 'cat', '/proc/1/maps');
    expect(maps.includes('/classes/server.jsa')).toBe(image.startsWith('zkd/'));
    expect((await execa('docker', ['logs', id])).stdout).toMatch(/^\d{4}-\d\d-\d\d [\d:,]+ \[myid:7?\] - INFO /m);
    expect(await docker('exec', id, ...ZK_CLI, '-server', 'localhost:2181', 'ls', '/')).toContain('[zookeeper]');

    const startedAt = Date.now();
    await docker('stop', '--time', '30', id);
    expect(Date.now() - startedAt).toBeLessThan(10_000);
    expect(await docker('inspect', '--format', '{{.State.ExitCode}}', id)).toBe('143');
  });

  // Both releases have the same entrypoint script.
  if (release !== '3.9') return;
  it('keeps an existing zoo.cfg, and drops root privileges', async () => {
    const id = await create('--network', 'none', '--env', 'ZOO_TICK_TIME=1234', image);
    const own = 'dataDir=/data\nclientPort=2181\ntickTime=4321\nadmin.enableServer=false\n';
    const folder = await mkdtemp(join(tmpdir(), 'zkd-setup-test.'));
    await writeFile(join(folder, 'zoo.cfg'), own);
    await docker('cp', join(folder, 'zoo.cfg'), `${id}:/conf/zoo.cfg`);
    await rm(folder, { recursive: true });
    await docker('start', id);
    await waitForMode(id);
    expect(await docker('exec', id, 'cat', '/conf/zoo.cfg')).toBe(own.trimEnd());
    expect(await docker('exec', id, 'sh', '-c', 'grep -E "^Uid:" /proc/1/status')).toMatch(/^Uid:\s+1000\s+1000/);
  });
});

describe('the image of HAProxy', () => {
  const run = async (...args: string[]) => {
    const user = ['--user', '99:99', '--cap-drop', 'ALL', '--security-opt', 'no-new-privileges', '--network', 'none'];
    const result = await execa('docker', ['run', '--rm', '--label', 'zkd.test=setup', ...user, image, ...args], {
      timeout: 60_000,
    });
    return result.stdout;
  };
  let image = '';
  beforeAll(async () => {
    const official = await execa('docker', ['image', 'inspect', 'haproxy:2.6'], { reject: false });
    image = official.exitCode === 0 ? 'haproxy:2.6' : 'zkd/haproxy:2.6';
  });

  it('has HAProxy, a shell, and a perl with support for sockets', async () => {
    expect(await run('-v')).toMatch(/^HAProxy version 2\.6\./);
    expect(
      await run(
        'sh',
        '-c',
        'id -u; getent hosts localhost >/dev/null && perl -MIO::Socket::UNIX -MFcntl -e "print q(perl)"',
      ),
    ).toBe('99\nperl');
  });
});
