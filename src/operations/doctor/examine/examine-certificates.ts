/** Reads when the certificates of the servers, the users and the connection expire. */
import { X509Certificate } from 'node:crypto';
import { isInRecord, listUsers, type StatusCheck } from '../../../cluster/index.js';
import type { FailedReads } from '../../../runtime/failed-reads.js';
import { findPemBlocks } from '../../../runtime/text/pem.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import type { Certificate } from '../facts.js';
import type { DoctorRequest } from './request.js';

export async function readCertificates(
  { view }: StatusCheck,
  { connection, own }: DoctorRequest,
  failedReads: FailedReads,
): Promise<Certificate[] | undefined> {
  const tls = connection.addresses[0]?.tls;
  if (!tls) return undefined;
  const fix = own ? cmd`zkd cluster up ${own.name}` : 'Renew the certificate';
  const memberCertificates = view.members.flatMap(({ id, health: { expiresAt } }) =>
    expiresAt ? [{ subject: `member ${id}`, expiresAt, fix }] : [],
  );
  if (own) {
    const users = (await failedReads.tolerate(listUsers(own.engine, own.name), [])).filter(isInRecord);
    const newest = new Map(users.map(({ name, expiresAt }) => [name, expiresAt]));
    return [
      ...memberCertificates,
      ...[...newest].map(([name, expiresAt]) => ({
        subject: `user ${name}`,
        expiresAt,
        fix: cmd`zkd cluster user add ${name} --renew --out DIR --cluster ${own.name}`,
      })),
    ];
  }
  const chainExpiries = readExpiries(tls.cert);
  // It is unknown which of several CAs the servers use, so only the one that expires last is checked.
  const caExpiries = readExpiries(tls.ca).sort().slice(-1);
  return [
    ...memberCertificates,
    ...chainExpiries.map((expiresAt) => ({ subject: '--tls-cert', expiresAt, fix })),
    ...caExpiries.map((expiresAt) => ({ subject: '--tls-ca', expiresAt, fix })),
  ];
}

/** Returns the time at which each certificate in a PEM file expires, in ISO 8601. */
function readExpiries(file: Buffer | string | undefined): string[] {
  const blocks = findPemBlocks(file?.toString() ?? '', 'CERTIFICATE');
  return blocks.map((pem) => new Date(new X509Certificate(pem).validTo).toISOString());
}
