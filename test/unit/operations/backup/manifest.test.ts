/** The settings in a backup's manifest, and manifests that someone has edited. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { beforeAll, describe, expect, it } from 'vitest';
import { readBackup, type BackupManifest } from '../../../../src/operations/data/index.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { snapshotOf } from '../../../support/data-files.js';
import { failureOf } from '../../../support/failure-of.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createBackupWorld, MEMBER_LOG, useFolder, type BackupWorld } from '../../../support/worlds/backup-world.js';
import {
  listPublicTexts,
  readEffectiveSecrets,
  SECRET_SETTINGS,
  SECRETS,
} from '../../../support/worlds/private-values.js';

useFakeHostPorts();
useQuickTime();
const inFolder = useFolder();

let original: BackupManifest;
beforeAll(async () => {
  original = await (await createBackupWorld()).backUp(inFolder('zk.tar.gz'));
});

/** Writes an unpacked backup whose manifest has these fields and settings. */
async function writeEditedBackup(fields: object, settings: object = {}): Promise<string> {
  const folder = inFolder('edited');
  for (const name of ['data', 'datalog']) await mkdir(join(folder, name, 'version-2'), { recursive: true });
  await writeFile(join(folder, 'data/version-2/snapshot.0'), snapshotOf('the tree'));
  await writeFile(join(folder, 'datalog/version-2/log.1'), MEMBER_LOG);
  const manifest = { ...original, settings: { ...original.settings, ...settings }, ...fields };
  await writeFile(join(folder, 'manifest.json'), JSON.stringify(manifest));
  return folder;
}

describe('a manifest', () => {
  it.each([
    ['set', { snapCount: '5000\nskipACL=yes' }],
    ['set', { 'a=1\nskipACL': 'yes' }],
    ['set', { skipACL: 'yes' }],
    ['set', { 'jute.maxbuffer': '1 -Dzookeeper.skipACL=yes' }],
    ['set', { snapCount: 5 }],
    ['tickTimeMs', '2000\nskipACL=yes'],
    ['tickTimeMs', '2000'],
    ['heapBytes', null],
    ['size', 1000],
    ['javaOptions', '@/etc/passwd'],
    ['alias', [1, {}]],
    ['secure', 'no'],
    ['volume', 'text'],
  ])('is rejected if its setting %s is %j', async (key, value) => {
    const file = await writeEditedBackup({}, { [key]: value });
    expect(await failureOf(() => readBackup(file))).toMatchObject({
      code: 'usage',
      details: { field: `settings.${key}` },
    });
  });

  it.each([
    ['cluster', '../zk'],
    ['zxid', 'none'],
    ['createdAt', 5],
    ['files', [null]],
    ['settings', null],
    ['unconfirmed', {}],
    ['omittedSettings', ['--set a\nnext: rm -rf']],
  ])('is rejected if its field %s is %j', async (field, value) => {
    const file = await writeEditedBackup({ [field]: value });
    expect(await failureOf(() => readBackup(file))).toMatchObject({ code: 'usage', details: { field } });
  });

  it('is rejected if it exceeds the size limit', async () => {
    const file = await writeEditedBackup({ padding: 'x'.repeat(9 * 2 ** 20) });
    const { code, message } = await failureOf(() => readBackup(file));
    expect([code, message]).toEqual(['usage', expect.stringContaining('size limit')]);
  });

  it('causes a warning if its Java options turn off the ACLs', async () => {
    const world = await createBackupWorld();
    await world.restore({ file: await writeEditedBackup({}, { javaOptions: '-Dzookeeper.skipACL=yes' }), name: 'b' });
    expect(world.progressLines).toContainEqual(expect.stringMatching(/^warning: .*skipACL/));
  });
});

describe('the secrets in the settings', () => {
  async function createSecretWorld(): Promise<BackupWorld> {
    const world = await createBackupWorld();
    await world.up({ explicitSettings: SECRET_SETTINGS, timeoutMs: 20_000 });
    return world;
  }

  it('are not in a backup, whose restore names them', async () => {
    const world = await createSecretWorld();
    const file = inFolder('secret.tar.gz');
    const { settings } = await world.backUp(file);
    expect(gunzipSync(await readFile(file)).toString()).not.toMatch(/hunter|<private/);
    expect(settings).toMatchObject({ set: { snapCount: '5000' }, javaOptions: '-XX:+UseG1GC' });
    const passed = { 'ssl.keyStore.password': 'hunter7' };
    await world.restore({ file, name: 'b', settings: (given) => ({ ...given, set: { ...given.set, ...passed } }) });
    const warning = world.progressLines.find((line) => line.includes('contains no secrets'));
    expect(warning).toContain(': --set javax.net.ssl.keyStorePassword, --java-options -Dmetrics.url.');
    expect(await readEffectiveSecrets(world, 'b')).toEqual(Array(3).fill(['hunter7']));
  });

  it('are restored from a backup of zkd 0.5.0, but not shown', async () => {
    const world = await createBackupWorld();
    const result = await world.restore({ file: await writeEditedBackup({}, SECRET_SETTINGS), name: 'b' });
    expect(await readEffectiveSecrets(world, 'b')).toEqual(Array(3).fill(SECRETS));
    expect(JSON.stringify([result, world.progressLines, await listPublicTexts(world)])).not.toContain('hunter');
  });

  it('are copied from a running ensemble, and survive the replacement of its data', async () => {
    const world = await createSecretWorld();
    await world.restore({ from: { cluster: 'zk' }, name: 'b' });
    await world.restore({ file: inFolder('zk.tar.gz'), name: 'zk', replace: true });
    for (const name of ['zk', 'b']) expect(await readEffectiveSecrets(world, name)).toEqual(Array(3).fill(SECRETS));
  });
});
