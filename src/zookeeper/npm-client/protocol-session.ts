/**
 * A second session that uses zkd's own client. It handles what the npm package `zookeeper` cannot: access control
 * lists, transactions, null data, and returning the stat of a new node.
 */
import type { CreateParameters, Callback, RawAcl, WithStat } from '../client.js';
import { openConnection } from '../session/connect.js';
import { openProtocolClient } from '../protocol/open-protocol-client.js';
import type { AclEntry, SessionOptions, TransactionStep } from '../port.js';
import type { SessionConnection } from '../session/session-connection.js';
import { SessionRequests, type Request } from '../session/session-requests.js';
import { ignoreError, logIgnoredError } from '../../runtime/ignore-error.js';

const CONNECTION_LOST = -4;
const TIMEOUT_MS = 10_000;

export class ProtocolSession {
  readonly #options: SessionOptions;
  readonly #credentials: { readonly scheme: string; readonly credential: string }[] = [];
  #opening: Promise<SessionConnection> | undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
  }

  getAcl(path: string, done: Callback<RawAcl>): void {
    this.#send(done, {
      verb: 'read the ACL of',
      path,
      send: (client, onReply) => {
        // This write changes nothing. It ensures that the following read reflects everything the other session has
        // written.
        client.transact([{ kind: 'check', path: '/' }], () => undefined);
        client.getAcl(path, onReply);
      },
    });
  }

  create(path: string, data: Uint8Array, creation: CreateParameters, done: Callback<string>): void {
    this.#write(done, 'create', path, (client, onReply) => client.create(path, data, creation, onReply));
  }

  set(path: string, data: Uint8Array, version: number, done: Callback<WithStat>): void {
    this.#write(done, 'set', path, (client, onReply) => client.set(path, data, version, onReply));
  }

  createWithStat(path: string, data: Uint8Array, acl: readonly AclEntry[], done: Callback<WithStat>): void {
    this.#write(done, 'create', path, (client, onReply) => client.createWithStat(path, data, acl, onReply));
  }

  transact(
    steps: readonly TransactionStep[],
    done: Callback<{ readonly failedStep: TransactionStep | undefined }>,
  ): void {
    this.#write(done, 'write', steps[0]?.path ?? '/', (client, onReply) => client.transact(steps, onReply));
  }

  setAcl(path: string, acl: readonly AclEntry[], version: number, done: Callback<WithStat>): void {
    this.#write(done, 'set the ACL of', path, (client, onReply) => client.setAcl(path, acl, version, onReply));
  }

  /** Adds a credential of the library's session, and closes this session so that it is reopened with the credential. */
  authenticate(scheme: string, credential: string): void {
    this.#credentials.push({ scheme, credential });
    void this.close();
  }

  async close(): Promise<void> {
    const opening = this.#opening;
    this.#opening = undefined;
    const connection = await opening?.catch(ignoreError('A session that was never opened does not need to be closed'));
    await connection?.close();
  }

  #write<Response>(done: Callback<Response>, verb: string, path: string, send: Request<Response>['send']): void {
    this.#send(done, { verb, path, isWrite: true, send, lookUp: () => Promise.resolve('unknown') });
  }

  #send<Response>(done: Callback<Response>, request: Omit<Request<Response>, 'deadline'>): void {
    const { timeoutMs = TIMEOUT_MS } = this.#options;
    this.#opening ??= openConnection(openProtocolClient, { ...this.#options, auth: this.#credentials });
    const opening = this.#opening;
    void opening
      .then((connection) =>
        new SessionRequests(connection, timeoutMs).send({ ...request, deadline: performance.now() + timeoutMs }),
      )
      .then(
        ({ code, response }) => done(code, response),
        (error: unknown) => {
          logIgnoredError('The request is handled as a connection loss', error);
          // Another request that has failed may already have replaced the connection.
          if (this.#opening === opening) void this.close();
          done(CONNECTION_LOST);
        },
      );
  }
}
