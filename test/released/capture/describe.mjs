// Records containers, volumes and networks as the engine has them.
import { isUtf8 } from 'node:buffer';
import { mkdtempSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { execa } from 'execa';
import { docker, files, neutral } from './release.mjs';

/** Files below a folder of a container, text as text. */
export async function filesIn(container, folder) {
  const copy = mkdtempSync(join(files, 'copy-'));
  const tar = execa('docker', ['cp', `${container}:${folder}`, '-'], { encoding: 'buffer', maxBuffer: 2 ** 30 });
  await execa('tar', ['-x', '-C', copy], { input: (await tar).stdout });
  const entries = readdirSync(copy, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return entries
    .map((entry) => {
      const file = join(entry.parentPath ?? entry.path, entry.name);
      const { mode, uid, gid } = statSync(file);
      const content = readFileSync(file);
      // Transaction logs are cut behind the last transaction: what follows are zeros that the server has put there
      // beforehand.
      const end = /^log\./.test(entry.name) ? content.findLastIndex((byte) => byte !== 0) + 1 : content.length;
      const isText = !/^(log|snapshot)\./.test(entry.name);
      const path = join(folder, '..', file.slice(copy.length));
      if (isText && !isUtf8(content)) throw new Error(`${path} is not UTF-8, so a sample would change its bytes`);
      return {
        ...{ path, mode: mode & 0o7777, uid, gid },
        ...(isText
          ? { text: neutral(content.toString()) }
          : { gzip: gzipSync(content.subarray(0, end), { level: 9 }).toString('base64') }),
      };
    })
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** A container as the engine has it: what of it is zkd's choice, and no default of the engine or the image. */
export async function describeContainer(name, folders) {
  const [{ Config, HostConfig, Mounts, State }] = JSON.parse(await docker('inspect', name));
  const [image] = JSON.parse(await docker('image', 'inspect', Config.Image));
  const network = HostConfig.NetworkMode;
  const binds = Mounts.filter(({ Type }) => Type === 'bind').map(({ Source, Destination, RW }) => ({
    hostPath: Source,
    target: Destination,
    readOnly: !RW,
  }));
  return {
    name,
    image: image.RepoTags[0],
    command: JSON.stringify(Config.Cmd) === JSON.stringify(image.Config.Cmd) ? [] : Config.Cmd,
    hostname: Config.Hostname,
    user: Config.User,
    env: Config.Env.filter((line) => !(image.Config.Env ?? []).includes(line)),
    labels: Object.fromEntries(
      Object.entries(Config.Labels).filter(([key, value]) => image.Config.Labels?.[key] !== value),
    ),
    network,
    ports: Object.entries(HostConfig.PortBindings).flatMap(([inside, places]) =>
      places.map(({ HostIp, HostPort }) => `${HostIp}:${HostPort}:${inside}`),
    ),
    volumes: Object.fromEntries(
      Mounts.filter(({ Type }) => Type === 'volume').map(({ Name, Destination }) => [Destination, Name]),
    ),
    ...(binds.length > 0 && { binds }),
    tmpfs: HostConfig.Tmpfs ?? {},
    restart: HostConfig.RestartPolicy.Name,
    memory: HostConfig.Memory,
    ...(State.Status === 'created' && { isNeverStarted: true }),
    ...(State.Status === 'exited' && { isStopped: true }),
    files: (await Promise.all(folders.map((folder) => filesIn(name, folder)))).flat(),
  };
}

export async function describeVolume(name) {
  const [{ Labels }] = JSON.parse(await docker('volume', 'inspect', name));
  return { name, labels: Labels };
}

/** Returns the text of every file below a folder of this machine, by its relative path. */
export function readFolder(folder) {
  const names = readdirSync(folder, { recursive: true }).filter((name) => statSync(join(folder, name)).isFile());
  return Object.fromEntries(names.sort().map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
}

/** All that carries the ensemble's label. */
export async function describeEnsemble(name) {
  const filter = ['--filter', `label=zkd.cluster=${name}`, '--format'];
  const names = async (...args) => (await docker(...args)).split('\n').sort();
  const containers = await names('ps', '--all', ...filter, '{{.Names}}');
  const described = async (kind, all) =>
    JSON.parse(await docker(kind, 'inspect', ...all)).map(({ Name, Labels }) => ({ name: Name, labels: Labels }));
  return {
    containers: await Promise.all(
      containers.map((container) => describeContainer(container, ['/conf', '/data', '/datalog'])),
    ),
    networks: await described('network', await names('network', 'ls', ...filter, '{{.Name}}')),
    volumes: await described('volume', await names('volume', 'ls', ...filter, '{{.Name}}')),
  };
}
