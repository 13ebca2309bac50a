// Samples of an adoption and of a recovery that were killed.
import { cpSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describeEnsemble, describeVolume, filesIn } from './describe.mjs';
import {
  ADMIN,
  docker,
  files,
  IMAGE,
  out,
  RECOVERED,
  replaceCredential,
  start,
  toJson,
  until,
  withNeutralOwner,
  write,
  zkd,
} from './release.mjs';

const folderOf = (volume) => docker('volume', 'inspect', '--format', '{{.Mountpoint}}', volume);
const listVolumes = async (name) =>
  (await docker('volume', 'ls', '--quiet', '--filter', `name=zkd-${name}`)).split('\n');

async function killWhen(args, isDue, what) {
  const child = start(args);
  let result;
  void child.then((ended) => (result = ended));
  await until(() => result ?? isDue(), what);
  if (result) throw new Error(`zkd ${args.join(' ')} has ended before ${what}\n${result.stderr}`);
  child.kill('SIGKILL');
  await child;
}

/** Replaces a volume with one that has its files but no labels, as a copy to another machine does. */
async function dropLabels(volume) {
  const copy = join(files, volume);
  cpSync(await folderOf(volume), copy, { recursive: true });
  await docker('volume', 'rm', volume);
  await docker('volume', 'create', volume);
  cpSync(copy, await folderOf(volume), { recursive: true });
}

/** Returns the labels of the volumes, and their files as if each were mounted at `/volumes/NAME`. */
async function describeVolumes(names) {
  const reader = await docker('create', ...names.map((name) => `--volume=${name}:/volumes/${name}`), IMAGE);
  try {
    return { volumes: await Promise.all(names.map(describeVolume)), files: await filesIn(reader, '/volumes') };
  } finally {
    await docker('rm', '--volumes', reader);
  }
}

/** Records an adoption of the ensemble of `captureAdmin`, killed when only the adoption volume has its logs. */
export async function captureAdoption() {
  await zkd(['cluster', 'down', ADMIN]);
  for (const volume of await listVolumes(ADMIN)) await dropLabels(volume);
  const logs = join(await folderOf(`zkd-${ADMIN}-1-datalog`), 'version-2');
  const adopt = ['cluster', 'up', ADMIN, '--adopt-volumes'];
  await killWhen(adopt, () => !existsSync(logs), 'the volume of the logs is removed');
  write('unfinished-adoption.json', toJson(await describeVolumes(await listVolumes(ADMIN))));
  if (existsSync(logs)) throw new Error('the adoption was killed too late: run this again');
  await zkd(adopt);
  await zkd(['cluster', 'down', ADMIN, '--volumes']);
}

async function removeSnapshots(volume) {
  const folder = join(await folderOf(volume), 'version-2');
  for (const name of readdirSync(folder)) if (name.startsWith('snapshot.')) rmSync(join(folder, name));
}

/**
 * Records a recovery that was killed once it had marked the progress records. Its source is member 2, although only
 * member 1 is intact. Also records the last backup before that recovery, with the marker that keeps it.
 */
export async function captureRecovery() {
  const settings = ['--client-port', '28221', '--heap', '64m', '--tick-time', '500ms', '--set', 'preAllocSize=64'];
  await zkd(['cluster', 'up', RECOVERED, '--image', IMAGE, ...settings]);
  await zkd(['znode', 'create', '/kept', 'through a recovery', '--cluster', RECOVERED]);
  await replaceCredential(`zkd-${RECOVERED}-1`);
  const backups = join(out, 'kept-backup');
  const backUp = ['cluster', 'backup', '--dir', backups, '--keep', '1', '--cluster', RECOVERED, '--json'];
  await zkd(backUp);
  await zkd(['cluster', 'stop', RECOVERED]);
  for (const id of [2, 3]) await removeSnapshots(`zkd-${RECOVERED}-${id}-data`);

  const folders = await Promise.all([1, 2, 3].map((id) => folderOf(`zkd-${RECOVERED}-${id}-conf`)));
  const records = folders.map((folder) => join(folder, 'zkd-progress'));
  const isMarked = (file) => existsSync(file) && readFileSync(file, 'utf8').includes('"recovery"');
  const recover = ['cluster', 'up', RECOVERED, '--accept-data-loss', '--from-member', '2', '--yes'];
  await killWhen(recover, () => records.every(isMarked), 'the progress records are marked');
  write('unfinished-recovery.json', withNeutralOwner(toJson(await describeEnsemble(RECOVERED))));

  await zkd(recover);
  const { file: successor } = JSON.parse(await zkd(backUp));
  rmSync(join(backups, basename(successor)));
  await zkd(['cluster', 'down', RECOVERED, '--volumes']);
}
