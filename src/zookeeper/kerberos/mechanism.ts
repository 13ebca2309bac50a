/** The client's side of the SASL mechanism GSSAPI (RFC 4752). It runs in the Kerberos helper. */
import { lookupService } from 'node:dns/promises';
import { isIP } from 'node:net';
import { ignoreError } from '../../runtime/ignore-error.js';
import { KERBEROS_CODES } from './error-codes.js';
import { GssapiError, type Gssapi, type Handle, type Parties } from './gssapi.js';
import type { HelperRequest, ServerName } from './messages.js';

/** Selects no security layer and no buffer. ZooKeeper neither signs nor encrypts requests after the login. */
const NO_SECURITY_LAYER = Buffer.from([1, 0, 0, 0]);

const isUnknownServer = (error: unknown): boolean =>
  error instanceof GssapiError && error.failure.code === KERBEROS_CODES.unknownServer;

/** Returns the name of an IP address, or undefined if it has none. */
async function findHostName(address: string): Promise<string | undefined> {
  const found = await lookupService(address, 0).catch(ignoreError('An address need not have a name'));
  return found && isIP(found.hostname) === 0 ? found.hostname : undefined;
}

export class Mechanism {
  readonly #gssapi: Gssapi;
  #parties: Parties = { credentials: null, server: null };
  #context: Handle = null;

  constructor(gssapi: Gssapi) {
    this.#gssapi = gssapi;
  }

  /** Returns the token for the server. */
  async respond(request: HelperRequest): Promise<Buffer> {
    if (request.step === 'start') return this.#start(request.server, request.principal);
    const token = Buffer.from(request.token, 'base64');
    return request.step === 'verify' ? this.#verifyServer(token) : this.#declineSecurityLayer(token);
  }

  async #start(server: ServerName, principal: string | undefined): Promise<Buffer> {
    const gssapi = this.#gssapi;
    const credentials =
      principal === undefined ? null : gssapi.acquireCredentials(gssapi.importName(principal, 'principal'));
    if ('principal' in server)
      return this.#requestTicket(credentials, gssapi.importName(server.principal, 'principal'));
    const requestFor = (host: string): Buffer =>
      this.#requestTicket(credentials, gssapi.importName(`${server.service}@${host}`, 'service'));
    try {
      return requestFor(server.host);
    } catch (error) {
      if (!isUnknownServer(error) || server.address === undefined) throw error;
      // ZooKeeper's Java client uses the name of the address even if krb5.conf turns such lookups off.
      const name = await findHostName(server.address);
      if (name === undefined || name === server.host) throw error;
      return requestFor(name);
    }
  }

  #requestTicket(credentials: Handle, server: Handle): Buffer {
    this.#parties = { credentials, server };
    const { context, token } = this.#gssapi.initContext(this.#parties);
    this.#context = context;
    return token;
  }

  #verifyServer(reply: Buffer): Buffer {
    const { token, isComplete } = this.#gssapi.initContext(this.#parties, this.#context, reply);
    if (!isComplete) throw new GssapiError({ kind: 'gssapi', text: 'The server did not authenticate itself' });
    return token;
  }

  #declineSecurityLayer(message: Buffer): Buffer {
    const [offeredLayers = 0] = this.#gssapi.unwrap(this.#context, message);
    if (offeredLayers % 2 === 0)
      throw new GssapiError({ kind: 'gssapi', text: 'The server requires a SASL security layer' });
    return this.#gssapi.wrap(this.#context, NO_SECURITY_LAYER);
  }
}
