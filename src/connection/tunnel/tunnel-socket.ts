/** One connection through a tunnel. It accepts writes at once, while the way to the server is still being opened. */
import type { Duplex } from 'node:stream';
import { VirtualSocket } from '../../runtime/process/child-socket.js';
import type { Channel } from './carrier.js';

type Callback = (error?: Error | null) => void;

export class TunnelSocket extends VirtualSocket {
  readonly #attached: Promise<void>;
  #stream: Duplex | undefined;

  constructor(opening: Promise<Channel>) {
    super({ allowHalfOpen: false });
    this.#attached = opening.then(
      (channel) => this.#attach(channel),
      (error: unknown) => void this.destroy(error as Error),
    );
  }

  #attach(channel: Channel): void {
    const { stream } = channel;
    this.#stream = stream;
    let hasEnded = false;
    const finish = async (streamError?: Error): Promise<void> => {
      if (hasEnded) return;
      hasEnded = true;
      const error = await channel.explainEnd(streamError);
      if (error) this.destroy(error);
      else this.push(null);
    };
    stream.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) stream.pause();
    });
    stream.on('end', () => void finish());
    stream.on('error', (error) => void finish(error));
    if (this.destroyed) stream.destroy();
  }

  override _read(): void {
    this.#stream?.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: Callback): void {
    // A failed write is not reported, because `explainEnd` knows the cause.
    void this.#attached.then(() => this.#stream?.write(chunk, () => callback()));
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
