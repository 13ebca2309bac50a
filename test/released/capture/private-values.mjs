// Samples of ensembles with secret settings (schema 8), and of a backup that omits them. The values protect nothing.
import { join } from 'node:path';
import { describeEnsemble } from './describe.mjs';
import { IMAGE, NON_ASCII, out, PRIVATE, replaceCredential, toJson, write, zkd } from './release.mjs';

const SMALL = ['--size', '1', '--heap', '64m', '--tick-time', '500ms', '--image', IMAGE];

/** A secret key of zoo.cfg and a secret Java option, each next to one that is not secret. */
export const SECRET_SETTINGS = [
  ...['--set', 'ssl.keyStore.password=not-a-secret-key', '--set', 'snapCount=20000'],
  '--java-options=-Dmetrics.name=plain -Dmetrics.password=not-a-secret-option',
];

/** Records an ensemble with private values, and its backup. */
export async function capturePrivateValues() {
  await zkd(['cluster', 'up', PRIVATE, '--client-port', '28251', ...SMALL, ...SECRET_SETTINGS]);
  await zkd(['znode', 'create', '/kept', 'with private values', '--cluster', PRIVATE]);
  await replaceCredential(`zkd-${PRIVATE}-1`);
  write('private-ensemble.json', toJson(await describeEnsemble(PRIVATE)));
  await zkd(['cluster', 'backup', join(out, 'private-backup.tar.gz'), '--cluster', PRIVATE]);
  await zkd(['cluster', 'down', PRIVATE, '--volumes']);
}

/**
 * Records private values that are not ASCII, after a restart. The member is growable, because a standalone server never
 * rewrites its zoo.cfg.
 */
export async function captureNonAsciiValues() {
  const secrets = ['--set', 'ssl.keyStore.password=not-a-sécret-key'];
  const options = '--java-options=-Dmetrics.password=not-a-sécret-option';
  await zkd(['cluster', 'up', NON_ASCII, '--client-port', '28252', '--growable', ...SMALL, ...secrets, options]);
  await zkd(['znode', 'create', '/kept', 'with an accent', '--cluster', NON_ASCII]);
  await zkd(['cluster', 'restart', NON_ASCII, '--force']);
  await replaceCredential(`zkd-${NON_ASCII}-1`);
  write('non-ascii-ensemble.json', toJson(await describeEnsemble(NON_ASCII)));
  await zkd(['cluster', 'down', NON_ASCII, '--volumes']);
}
