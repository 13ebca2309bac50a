/** One connection through a tunnel. It accepts writes at once, while the way to the server is still being opened. */
import type { Duplex } from 'node:stream';
import { VirtualSocket } from '../../../runtime/process/child-socket.js';
import type { Channel } from './carrier.js';

type Callback = (error?: Error | null) => void;

export class TunnelSocket extends VirtualSocket {
  #attached: Promise<void>;
  #stream: Duplex | undefined;
  /** What was written before the first response, which another channel has to send again. */
  #request: Buffer[] | undefined = [];

  constructor(opening: Promise<Channel>) {
    super({ allowHalfOpen: false });
    this.#attached = opening.then((channel) => this.#attach(channel), this.#fail);
  }

  readonly #fail = (error: unknown): void => void this.destroy(error as Error);

  #attach(channel: Channel): void {
    const { stream } = channel;
    this.#stream = stream;
    let hasEnded = false;
    const finish = (streamError?: Error): void => {
      if (hasEnded) return;
      hasEnded = true;
      this.#attached = this.#finish(channel, streamError).catch(this.#fail);
    };
    stream.on('data', (chunk: Buffer) => {
      this.#request = undefined;
      if (!this.push(chunk)) stream.pause();
    });
    stream.on('end', () => finish());
    stream.on('error', finish);
    if (this.destroyed) stream.destroy();
  }

  async #finish(channel: Channel, streamError: Error | undefined): Promise<void> {
    const mayReopen = this.#request !== undefined && !this.destroyed && !this.writableFinished;
    const next = mayReopen ? await channel.reopen?.() : undefined;
    if (next) {
      channel.stream.destroy();
      this.#attach(next);
      next.stream.write(Buffer.concat(this.#request ?? []));
      return;
    }
    const error = await channel.explainEnd(streamError);
    if (error) this.destroy(error);
    else this.push(null);
  }

  override _read(): void {
    this.#stream?.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: Callback): void {
    void this.#attached.then(() => {
      this.#request?.push(Buffer.from(chunk));
      // A failed write is not reported, because `explainEnd` knows the cause.
      this.#stream?.write(chunk, () => callback());
    });
  }

  override _final(callback: Callback): void {
    void this.#attached.then(() => {
      this.#stream?.end();
      callback();
    });
  }

  override _destroy(error: Error | null, callback: Callback): void {
    this.#stream?.destroy();
    callback(error);
  }
}
