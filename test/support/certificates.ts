/** TLS files for tests: a self-signed certificate that serves as CA, server certificate and client certificate. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isIP } from 'node:net';
import type { TlsOptions } from 'node:tls';

/**
 * Writes `ca.pem`, `cert.pem` and `key.pem` for these hosts into a new folder. Returns the options for a server that
 * requires client certificates.
 */
export function makeCertificates(folder: string, hosts: readonly string[]): TlsOptions {
  mkdirSync(folder, { recursive: true });
  const names = hosts.map((host) => `${isIP(host) === 0 ? 'DNS' : 'IP'}:${host}`).join(',');
  const [key, cert, ca] = ['key', 'cert', 'ca'].map((file) => join(folder, `${file}.pem`)) as [string, string, string];
  const kind = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'];
  const subjectArgs = ['-subj', `/CN=${hosts[0]}`, '-addext', `subjectAltName=${names}`, '-keyout', key, '-out', cert];
  execFileSync('openssl', [...kind, ...subjectArgs], { stdio: 'ignore' });
  copyFileSync(cert, ca);
  return {
    cert: readFileSync(cert),
    key: readFileSync(key),
    ca: readFileSync(cert),
    requestCert: true,
    rejectUnauthorized: true,
  };
}

/** Creates a self-signed certificate for a host that expired in 2020. Returns the paths of it and its key. */
export function makeExpiredCertificate(folder: string, host: string): { readonly cert: string; readonly key: string } {
  const inside = (name: string): string => join(folder, name);
  const cert = inside('cert.pem');
  const key = inside('key.pem');
  const request = inside('request.pem');
  const section =
    '[ca]\ndefault_ca=own\n[own]\ndatabase=index\nserial=serial\nnew_certs_dir=.\ndefault_md=sha256\npolicy=any\nx509_extensions=names\n';
  writeFileSync(inside('ca.conf'), `${section}[any]\ncommonName=supplied\n[names]\nsubjectAltName=DNS:${host}\n`);
  writeFileSync(inside('index'), '');
  writeFileSync(inside('serial'), '01\n');
  const run = (...args: string[]): unknown => execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' });
  const ecKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
  run('req', '-new', ...ecKey, '-subj', `/CN=${host}`, '-keyout', key, '-out', request);
  const validity = ['-startdate', '200101000000Z', '-enddate', '200102000000Z'];
  run(
    'ca',
    '-batch',
    '-selfsign',
    '-notext',
    '-config',
    'ca.conf',
    '-keyfile',
    key,
    '-in',
    request,
    '-out',
    cert,
    ...validity,
  );
  return { cert, key };
}
