/** Writes the files that the examples of `lb up` refer to. */
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { makeCertificates } from './certificates.js';

export async function writeBalancerFiles(folder: string): Promise<void> {
  makeCertificates(folder, ['shop.example']);
  await rename(join(folder, 'cert.pem'), join(folder, 'fullchain.pem'));
  await rename(join(folder, 'key.pem'), join(folder, 'privkey.pem'));
}
