/**
 * Issues ECDSA P-256 certificates that Java, Node and Python's strict mode accept. This module is loaded on first use.
 */
import 'reflect-metadata';
import { createPrivateKey, KeyObject, randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import { MAX_LINKS } from '../model/ca-files.js';
import type { FormerCa, Identity, Keys } from '../model/keys.js';
import { FIRST_GENERATION } from '../model/rotation.js';
import { DAY_MS, ZKD_USER, type UserCertificate } from '../model/security.js';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const YEAR_MS = 365 * DAY_MS;
const CA_VALIDITY_MS = 30 * YEAR_MS;
/** How far certificates are backdated, because the clocks of other machines may be behind. */
const BACKDATED_MS = 3 * DAY_MS;
const { clientAuth, serverAuth } = x509.ExtendedKeyUsage;

interface CertificateRequest {
  readonly subject: string | x509.Name;
  readonly publicKey: x509.PublicKey | CryptoKey;
  readonly validMs: number;
  readonly extensions: readonly x509.Extension[];
}

/** The subject and the keys of a CA. */
interface Signer extends Pick<CertificateRequest, 'subject' | 'publicKey'> {
  readonly privateKey: CryptoKey;
}

/**
 * Returns the extensions of a CA certificate. The ensemble's CA has no `pathLength`. After a key rotation, the chain
 * contains certificates that link the old CA to the new one, and some clients count these toward that limit.
 */
const caExtensions = (pathLength?: number): x509.Extension[] => [
  new x509.BasicConstraintsExtension(true, pathLength, true),
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
];

const leafExtensions = (): x509.Extension[] => [
  new x509.BasicConstraintsExtension(false, undefined, true),
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
];

async function createSigner({ key, certificate }: Identity): Promise<Signer> {
  const { subjectName, publicKey } = new x509.X509Certificate(certificate);
  const encoded = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' });
  const privateKey = await crypto.subtle.importKey('pkcs8', encoded, ALGORITHM, false, ['sign']);
  return { subject: subjectName, publicKey, privateKey };
}

/** Signs a certificate, and returns it as PEM. */
async function sign({ subject, publicKey, validMs, extensions }: CertificateRequest, signer: Signer): Promise<string> {
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: `01${randomBytes(15).toString('hex')}`,
    subject,
    issuer: signer.subject,
    notBefore: new Date(Date.now() - BACKDATED_MS),
    notAfter: new Date(Date.now() + validMs),
    signingAlgorithm: ALGORITHM,
    publicKey,
    signingKey: signer.privateKey,
    extensions: [
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(signer.publicKey),
      ...extensions,
    ],
  });
  return `${certificate.toString('pem').trim()}\n`;
}

/** Creates a key and its certificate. Without an issuer, the certificate is self-signed. */
async function issue(request: Omit<CertificateRequest, 'publicKey'>, issuer?: Identity): Promise<Identity> {
  const { publicKey, privateKey } = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const signer = issuer ? await createSigner(issuer) : { subject: request.subject, publicKey, privateKey };
  const certificate = await sign({ ...request, publicKey }, signer);
  const key = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' });
  return { key, certificate };
}

const issueCa = (subject: CertificateRequest['subject']): Promise<Identity> =>
  issue({ subject, validMs: CA_VALIDITY_MS, extensions: caExtensions() });

function issueClient(name: string, validMs: number, issuer: Identity): Promise<Identity> {
  const extensions = [...leafExtensions(), new x509.ExtendedKeyUsageExtension([clientAuth])];
  return issue({ subject: `CN=${name}`, validMs, extensions }, issuer);
}

/** Returns an id that makes a CA's name unique. If two CAs have the same name, Java keeps only the last one. */
const randomId = (): string => randomBytes(6).toString('hex');

export async function issueKeys(cluster: string, generation = FIRST_GENERATION): Promise<Keys> {
  const authority = await issueCa(`CN=zkd ${cluster} ${randomId()}`);
  return { generation, authority, client: await issueClient(ZKD_USER, CA_VALIDITY_MS, authority), former: [] };
}

/**
 * Creates the next generation of the keys. The current CA signs the new CA, which results in a link certificate.
 * More link certificates extend that chain to the older generations. If the chain is full, it loses the oldest
 * generation that is not `required`. All these CAs have the same subject, so that the links do not count toward a path
 * length limit.
 */
export async function issueNextKeys(current: Keys, required: ReadonlySet<number>): Promise<Keys> {
  const { subjectName: subject } = new x509.X509Certificate(current.authority.certificate);
  const authority = await issueCa(subject);
  const candidates = [{ ...current.authority, generation: current.generation }, ...current.former];
  const expendable = candidates.findLast(({ generation }) => !required.has(generation));
  const signers = candidates.length > MAX_LINKS ? candidates.filter((ca) => ca !== expendable) : candidates;
  const former = await Promise.all(
    signers.map(async (signer, index): Promise<FormerCa> => {
      const { publicKey } = new x509.X509Certificate((signers[index - 1] ?? authority).certificate);
      const request = { subject, publicKey, validMs: CA_VALIDITY_MS, extensions: caExtensions() };
      return { ...signer, link: await sign(request, await createSigner(signer)) };
    }),
  );
  const client = withLinks(await issueClient(ZKD_USER, CA_VALIDITY_MS, authority), former.slice(0, 1));
  return { generation: current.generation + 1, authority, client, former };
}

/** Returns whether a CA limits the length of certificate chains, as the CAs of zkd 0.2.0 do. */
export function limitsPathLength({ certificate }: Identity): boolean {
  const constraints = new x509.X509Certificate(certificate).getExtension(x509.BasicConstraintsExtension);
  return constraints?.pathLength !== undefined;
}

const withLinks = ({ key, certificate }: Identity, former: Keys['former']): Identity => ({
  key,
  certificate: [certificate, ...former.map(({ link }) => link)].join(''),
});

export async function issueMember(keys: Keys, names: readonly string[], validMs = 10 * YEAR_MS): Promise<Identity> {
  const extensions = [
    ...leafExtensions(),
    new x509.ExtendedKeyUsageExtension([serverAuth, clientAuth]),
    new x509.SubjectAlternativeNameExtension(
      names.map((value): x509.JsonGeneralName => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value })),
    ),
  ];
  return withLinks(await issue({ subject: `CN=${ZKD_USER}`, validMs, extensions }, keys.authority), keys.former);
}

/** Issues a user's certificate from a new CA whose key is discarded, so that trusting the CA admits only this user. */
export async function issueUser(
  name: string,
  validMs: number,
): Promise<{ readonly identity: Identity; readonly user: UserCertificate }> {
  const id = randomId();
  const issuer = await issue({
    subject: `CN=zkd user ${id}`,
    validMs: validMs + DAY_MS,
    extensions: caExtensions(0),
  });
  const identity = await issueClient(name, validMs, issuer);
  const expiresAt = new x509.X509Certificate(identity.certificate).notAfter.toISOString();
  return { identity, user: { name, id, expiresAt, issuer: issuer.certificate } };
}
