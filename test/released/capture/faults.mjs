// Samples of what faults, drills and killed runs leave behind.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { describeContainer, describeEnsemble, describeVolume, readFolder } from './describe.mjs';
import {
  ABANDONED,
  docker,
  files,
  IMAGE,
  neutral,
  out,
  replaceCredential,
  start,
  THREE,
  toJson,
  until,
  withNeutralOwner,
  write,
  zkd,
} from './release.mjs';

/** Records the side container that isolates member 3. */
export async function capturePartition() {
  await zkd(['cluster', 'fault', 'isolate', '3', '--cluster', THREE]);
  const { name, labels, command } = await describeContainer(`zkd-${THREE}-3.cut`, []);
  // The arguments of its script are the duration and the addresses of this machine's containers.
  write('partition.json', toJson({ name, labels, script: command[1] }));
  await zkd(['cluster', 'heal', THREE]);
}

/** Records an export of the logs. Files that describe this machine keep only their names. */
export async function captureLogs() {
  await zkd(['cluster', 'logs', THREE, '--export', 'logs']);
  const exported = readFolder(join(files, 'logs'));
  for (const name of Object.keys(exported)) if (/(engine|inspect)\.json$/.test(name)) exported[name] = '{}\n';
  writeFileSync(join(out, 'logs.json.gz'), gzipSync(neutral(toJson(exported)), { level: 9 }));
}

/** Records the claim of a drill that is killed. */
export async function captureDrill() {
  const volume = `zkd-${THREE}.drill`;
  const drill = start(['cluster', 'drill', THREE, '--scenario', 'pause-follower', '--hold', '1m', '--yes']);
  await until(() => docker('volume', 'ls', '--quiet', '--filter', `name=${volume}`), 'the drill claims the ensemble');
  drill.kill('SIGKILL');
  await drill;
  write('drill.json', withNeutralOwner(toJson(await describeVolume(volume))));
  await docker('volume', 'rm', volume);
  await zkd(['cluster', 'heal', THREE]);
}

/** Records the ensemble of a `cluster run -- COMMAND` whose command has killed zkd. */
export async function captureAbandonedRun() {
  const settings = ['--image', IMAGE, '--size', '1', '--client-port', '28161', '--heap', '64m'];
  await start(['cluster', 'run', ABANDONED, ...settings, '--', 'sh', '-c', 'kill -KILL $PPID']);
  await replaceCredential(`zkd-${ABANDONED}-1`);
  write('abandoned-run.json', withNeutralOwner(toJson(await describeEnsemble(ABANDONED))));
  await zkd(['cluster', 'down', ABANDONED, '--volumes']);
}
