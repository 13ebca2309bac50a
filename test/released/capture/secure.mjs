// Samples of a secure ensemble, its users' folders and its backup. The keys are made for them, and protect nothing.
import { join } from 'node:path';
import { describeEnsemble, readFolder } from './describe.mjs';
import { files, IMAGE, out, replaceCredential, replaced, SECURE, toJson, write, zkd } from './release.mjs';

const CERTIFICATES = 'src/cluster/member/certificates.ts';

/**
 * The only edits to the release. The samples must be valid whenever the tests run, and no flag allows that: so
 * certificates last a hundred times as long, and are backdated by ten years.
 */
export const LONG_LIFETIMES = [
  [CERTIFICATES, 'const YEAR_MS = 365 * DAY_MS;', 'const YEAR_MS = 36_500 * DAY_MS;'],
  [CERTIFICATES, 'const BACKDATED_MS = 3 * DAY_MS;', 'const BACKDATED_MS = 3650 * DAY_MS;'],
  [CERTIFICATES, 'const id = randomId();', 'const id = randomId(); validMs *= 100;'],
];

export async function captureSecure() {
  const settings = ['--size', '1', '--client-port', '28151', '--heap', '64m', '--tick-time', '500ms'];
  await zkd(['cluster', 'up', SECURE, '--secure', '--alias', 'zookeeper', '--image', IMAGE, ...settings]);
  await replaceCredential(`zkd-${SECURE}-1`);
  write('secure-alias-ensemble.json', toJson(await describeEnsemble(SECURE)));
  await zkd(['cluster', 'user', 'add', 'alice', 'bob', '--out', 'users', '--cluster', SECURE]);
  const users = join(files, 'users');
  const own = join(users, 'alice/user.pem');
  const env = {
    ZKD_CONNECT: '127.0.0.1:28151',
    ZKD_TLS_CA: join(users, 'alice/ca.pem'),
    ZKD_TLS_CERT: own,
    ZKD_TLS_KEY: own,
  };
  await zkd(['znode', 'create', '/kept', 'by a secure member'], { env });
  await zkd(['znode', 'create', '/closed', 'for alice', '--acl', 'auth::cdrwa'], { env });
  replaced.set(users, '/folder-of-the-users');
  write('secure-ensemble.json', toJson(await describeEnsemble(SECURE)));
  write('users.json', toJson(readFolder(users)));
  await zkd(['cluster', 'backup', join(out, 'secure-backup.tar.gz'), '--cluster', SECURE]);
  await zkd(['cluster', 'up', SECURE, '--rotate-keys', '--yes']);
  await replaceCredential(`zkd-${SECURE}-1`);
  write('rotated-ensemble.json', toJson(await describeEnsemble(SECURE)));
  await zkd(['cluster', 'down', SECURE, '--volumes']);
}
