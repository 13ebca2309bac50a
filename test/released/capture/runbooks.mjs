// Samples of runbooks for each platform, of a runbook that was killed, and of a backup without a quorum.
import { mkdirSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { execa } from 'execa';
import { loadTypeScript } from '../../support/machines/load-typescript.js';
import { describeContainer, describeVolume } from './describe.mjs';
import {
  checkout,
  CLEAN,
  docker,
  files,
  IMAGE,
  openSession,
  out,
  replaced,
  toJson,
  until,
  write,
  zkd,
} from './release.mjs';

const PLAIN = 'oldplain';
const SERVERS = [1, 2, 3].map((id) => `${PLAIN}-${id}`);
const PORTS = [28241, 28242, 28243];
const FOLDERS = ['/conf', '/data', '/datalog', '/logs'];
const CONNECT = ['--connect', PORTS.map((port) => `127.0.0.1:${port}`).join()];
const SLOW = ['--timeout', '100s'];

const volumeOf = (server, folder) => `${server}-${basename(folder)}`;

/** Returns shell code that overwrites the headers of the logs, so that their server crashes at its next start. */
const damageLogsIn = (folder) =>
  `for log in ${folder}/version-2/log.*; do dd if=/dev/zero of=$log bs=16 count=1 conv=notrunc; done`;

/** Has the release write a runbook, and records it. */
async function captureScript(name, args, env) {
  await zkd(['cluster', ...args, ...SLOW, '--runbook', name], { env });
  mkdirSync(join(out, 'runbooks'), { recursive: true });
  write(`runbooks/${name}.txt`, readFileSync(join(files, name), 'utf8'));
}

export function replaceRunbookPaths() {
  replaced.set(`${process.execPath} ${join(checkout, 'bin/run.js')}`, '/path-of-node /folder-of-zkd/bin/run.js');
  replaced.set(checkout, '/folder-of-zkd');
  replaced.set(files, '/folder-of-the-runbook');
}

async function startPlainServers(defer) {
  await docker('network', 'create', PLAIN);
  defer(() => docker('network', 'rm', PLAIN));
  for (const [index, name] of SERVERS.entries()) {
    const members = SERVERS.map((other, at) => `server.${at + 1}=${other === name ? '0.0.0.0' : other}:2888:3888;2181`);
    const settings = [
      `ZOO_MY_ID=${index + 1}`,
      `ZOO_SERVERS=${members.join(' ')}`,
      'ZOO_CFG_EXTRA=preAllocSize=64',
      'ZOO_ADMINSERVER_ENABLED=false',
      'ZOO_INIT_LIMIT=20',
      'ZOO_SYNC_LIMIT=10',
    ];
    const options = [
      ...[`--name=${name}`, `--hostname=${name}`, `--network=${PLAIN}`, `--publish=127.0.0.1:${PORTS[index]}:2181`],
      ...settings.map((setting) => `--env=${setting}`),
      ...FOLDERS.map((folder) => `--volume=${volumeOf(name, folder)}:${folder}`),
    ];
    const id = await docker('run', '--detach', ...options, IMAGE);
    defer(() => docker('volume', 'rm', ...FOLDERS.map((folder) => volumeOf(name, folder))));
    defer(() => docker('rm', '--force', name));
    replaced.set(id.slice(0, 12), `short-id-of-server-${index + 1}`);
  }
  const imageId = await docker('image', 'inspect', '--format', '{{.Id}}', IMAGE);
  replaced.set(imageId.replace('sha256:', '').slice(0, 12), 'short-id-of-the-image');
  await zkd(['cluster', 'wait', ...CONNECT, ...SLOW]);
}

/** Writes znodes, and returns their data and stat by path. */
async function writeLedger(session, texts) {
  const ledger = {};
  for (const text of texts) {
    const path = await session.create('/ledger-', Buffer.alloc(0), { mode: 'persistent-sequential' });
    await session.set(path, Buffer.from(text));
    ledger[path] = { text, stat: await session.exists(path) };
  }
  return ledger;
}

/** Damages the logs of the first two servers and kills them, so that only the third has the data. */
async function causeOutage() {
  for (const server of SERVERS.slice(0, 2)) await docker('exec', server, 'sh', '-c', damageLogsIn('/datalog'));
  await docker('kill', ...SERVERS.slice(0, 2));
  const readStatus = () => docker('exec', SERVERS[2], 'sh', '-c', 'echo srvr | nc -N 127.0.0.1 2181 || true');
  await until(async () => (await readStatus()).includes('not currently serving'), 'the quorum is lost');
}

/** Runs a runbook, and kills it with its programs as soon as it announces this step. */
async function killAtStep(step, name, env = {}) {
  const options = { cwd: files, env: { ...CLEAN, ...env }, input: 'yes\n', detached: true, reject: false };
  const child = execa('bash', [name], options);
  let output = '';
  const killIfDue = (chunk) => {
    output += chunk;
    if (!output.includes(`== ${step}.`)) return;
    child.stdout.off('data', killIfDue);
    process.kill(-child.pid, 'SIGKILL');
  };
  child.stdout.on('data', killIfDue);
  const { signal, stderr } = await child;
  if (signal !== 'SIGKILL') throw new Error(`${name} has ended before step ${step}\n${output}\n${stderr}`);
}

/** Returns everything in the work folder of the killed runbook. Its lock is a link to the id of the process. */
function describeWorkFolder() {
  const folder = join(
    files,
    readdirSync(files).find((name) => name.startsWith('zkd-recovery-')),
  );
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).map((entry) => {
    const file = join(entry.parentPath, entry.name);
    const path = relative(files, file);
    if (entry.isDirectory()) return { path };
    if (entry.isSymbolicLink()) return { path, link: readlinkSync(file).replace(/^\d+$/, '99999999') };
    if (!/^(log|snapshot)\./.test(entry.name)) return { path, text: readFileSync(file, 'utf8') };
    return { path, gzip: gzipSync(readFileSync(file), { level: 9 }).toString('base64') };
  });
  return entries.sort((a, b) => (a.path < b.path ? -1 : 1));
}

async function describePlainServers() {
  const volumes = SERVERS.flatMap((server) => FOLDERS.map((folder) => volumeOf(server, folder)));
  return {
    containers: await Promise.all(SERVERS.map((name) => describeContainer(name, ['/conf', '/data', '/datalog']))),
    networks: [{ name: PLAIN, labels: {} }],
    volumes: await Promise.all(volumes.map(describeVolume)),
  };
}

/** Records a runbook whose servers were selected by a remote, and the file with that remote. */
async function captureRemoteScript() {
  const env = { XDG_CONFIG_HOME: join(files, 'remotes') };
  await zkd(['remote', 'add', 'prod', ...CONNECT, '--protect'], { env });
  await captureScript('remote-rescue.sh', ['rescue', '--cluster', 'prod'], env);
  write('runbook-remotes.json', readFileSync(join(env.XDG_CONFIG_HOME, 'zkd/remotes.json'), 'utf8'));
}

/** Records both runbooks for containers, a backup during the outage, and what the killed rescue has left. */
export async function captureContainerRunbooks(defer) {
  await startPlainServers(defer);
  const session = await openSession(PORTS[2]);
  defer(() => session.close());
  const ledger = await writeLedger(session, ['first', 'second', 'third']);
  await session.create('/ephemeral', Buffer.alloc(0), { mode: 'ephemeral' });
  await zkd(['cluster', 'backup', 'night.tar.gz', '--no-verify', ...CONNECT, ...SLOW]);
  const before = ['--before', ledger['/ledger-0000000002'].stat.czxid];
  const consent = ['--accept-data-loss', '--allow-downgrade'];
  await captureScript('containers-restore.sh', ['restore', 'night.tar.gz', ...before, ...consent, ...CONNECT]);

  await causeOutage();
  await zkd([
    'cluster',
    'backup',
    '--allow-unconfirmed',
    '--dir',
    join(out, 'unconfirmed-backup'),
    ...CONNECT,
    ...SLOW,
  ]);
  await captureScript('containers-rescue.sh', ['rescue', ...CONNECT]);
  await captureRemoteScript();
  await killAtStep(4, 'containers-rescue.sh');
  write('interrupted-runbook.json', toJson({ ledger, work: describeWorkFolder(), ...(await describePlainServers()) }));
}

/** Records a rescue from a named member, and a restore from the copy of a server that the killed runbook has made. */
export async function captureHostRunbooks(defer) {
  const { startSshHosts } = await loadTypeScript('ssh-hosts');
  const site = await startSshHosts({ name: () => 'oldssh', defer }, { config: ['preAllocSize=64'] });
  for (const [index, { address }] of site.hosts.entries()) replaced.set(address, `host-${index + 1}.example`);
  replaced.set(dirname(/-F (\S+)/.exec(site.execVia)[1]), '/folder-of-ssh');
  const target = ['--connect', site.connect, '--exec-via', site.execVia];
  // A rescue rejects a member whose tree is empty.
  await zkd(['znode', 'create', '/kept', '--connect', site.connect, ...SLOW]);
  await captureScript('hosts-rescue.sh', ['rescue', '--from-member', '3', ...target]);
  const work = readdirSync(files).find((name) => name.startsWith('zkd-recovery-'));
  await execa('cp', ['-r', join(work, 'stopped', SERVERS[2]), 'copy'], { cwd: files });
  await captureScript('hosts-restore.sh', ['restore', '--from-dir', 'copy', ...target]);
}

/** Records both runbooks for Kubernetes, and the StatefulSet after the rescue was killed with all pods stopped. */
export async function captureKubernetesRunbooks(defer) {
  const { deployZooKeeper, startKubernetes } = await loadTypeScript('kubernetes/index');
  const node = await startKubernetes({ name: () => 'oldkube', defer });
  const options = { namespace: 'prod', layout: 'bitnami', config: ['preAllocSize=64'] };
  const { name, pods, dataFolder } = await deployZooKeeper(node, options);
  const kubectl = (...args) => node.kubectl('--namespace=prod', ...args);
  replaced.set(await kubectl('get', 'statefulset', name, '--output=jsonpath={.metadata.uid}'), 'uid-of-the-set');
  const target = ['--kube', `prod/${name}`];
  await captureScript('kubernetes-restore.sh', ['restore', 'night.tar.gz', ...target], node.env);

  await zkd(['znode', 'create', '/kept', ...target, ...SLOW], { env: node.env });
  const damage = damageLogsIn(dataFolder);
  for (const pod of pods.slice(0, 2)) {
    await kubectl('exec', pod, '--', 'sh', '-c', `${damage}; kill 1`).catch(() => 'The shell may end with its pod');
    await kubectl('wait', `pod/${pod}`, '--for=condition=Ready=false', '--timeout=100s');
  }
  await captureScript('kubernetes-rescue.sh', ['rescue', ...target], node.env);
  await killAtStep(3, 'kubernetes-rescue.sh', node.env);
  write('interrupted-statefulset.json', await kubectl('get', 'statefulset', name, '--output=json'));
}
