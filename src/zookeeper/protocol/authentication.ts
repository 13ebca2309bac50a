/** Sends credentials on one connection. Other requests wait during a SASL handshake. */
import type { Callback, SaslChannel, SaslProblem } from '../client.js';
import { authPacket, saslPacket } from './jute.js';
import { CONNECTION_LOST, type RequestQueue } from './request-queue.js';
import { respondToChallenge } from './sasl.js';

const AUTH_FAILED = -115;

export class Authentication {
  readonly #queue: RequestQueue;
  readonly #onRejected: () => void;
  readonly #waiting: Callback<SaslProblem>[] = [];

  /** `onRejected` is called if the server rejects the credentials. The server then closes the connection. */
  constructor(queue: RequestQueue, onRejected: () => void) {
    this.#queue = queue;
    this.#onRejected = onRejected;
  }

  authenticate(scheme: string, credential: string, done: Callback<SaslProblem>): void {
    if (scheme === 'sasl') this.#handshake(credential, done);
    else if (this.#queue.isStopped) done(CONNECTION_LOST);
    else {
      this.#waiting.push(done);
      this.#queue.write(authPacket(scheme, credential));
    }
  }

  /** Sends a token of a login whose steps the caller performs. */
  sendToken(token: Buffer): ReturnType<SaslChannel['send']> {
    return new Promise((resolve) => {
      this.#queue.send(
        (xid) => saslPacket(xid, token),
        (code, reader) => {
          // The token is copied, because the buffer of the packet is reused.
          if (code === 0) resolve(Buffer.from(reader.buffer()));
          else resolve(code === CONNECTION_LOST ? 'lost' : 'rejected');
        },
      );
    });
  }

  /** Handles the reply to a credential of any scheme but `sasl`. */
  handleReply(code: number): void {
    this.#waiting.shift()?.(code === 0 ? 0 : AUTH_FAILED);
    if (code !== 0) this.#onRejected();
  }

  /** Handles the loss of the connection. */
  fail(): void {
    for (const done of this.#waiting.splice(0)) done(CONNECTION_LOST);
  }

  #handshake(credential: string, done: Callback<SaslProblem>): void {
    const finish = (code: number, problem?: SaslProblem): void => {
      this.#queue.release();
      done(code, problem);
      if (code === AUTH_FAILED) this.#onRejected();
    };
    const sendStep = (token: string, onResponse: (text: string) => void, problem?: SaslProblem): void =>
      this.#queue.sendStep(
        (xid) => saslPacket(xid, Buffer.from(token)),
        (code, reader) => {
          if (code === 0) onResponse(reader.buffer().toString());
          else if (code === CONNECTION_LOST) finish(code);
          else finish(AUTH_FAILED, problem);
        },
      );
    const respond = (challenge: string): void => {
      const exchange = respondToChallenge(challenge, credential);
      if (!exchange) return finish(AUTH_FAILED, 'no-challenge');
      sendStep(exchange.response, (confirmation) => finish(confirmation === exchange.proof ? 0 : AUTH_FAILED));
    };
    sendStep('', respond, 'rejected');
  }
}
