/** A list that may be too long for memory. It is written once, and can then be read any number of times. */
import { PacketReader, PacketWriter } from '../../zookeeper/jute/index.js';
import type { Block, Scratch } from './scratch.js';

export interface Codec<Item> {
  write(writer: PacketWriter, item: Item): void;
  read(reader: PacketReader): Item;
}

const BLOCK_BYTES = 32 * 1024;

export class Spool<Item> implements AsyncIterable<Item> {
  readonly #blocks: Block[] = [];
  #writer: PacketWriter | undefined;
  #length = 0;

  constructor(
    private readonly scratch: Scratch,
    private readonly codec: Codec<Item>,
  ) {}

  get length(): number {
    return this.#length;
  }

  add(item: Item): void {
    this.#writer ??= new PacketWriter();
    this.codec.write(this.#writer, item);
    this.#length += 1;
    if (this.#writer.length >= BLOCK_BYTES) this.flush();
  }

  /** Stores the last items, which do not fill a block. */
  flush(): void {
    if (this.#writer) this.#blocks.push(this.scratch.store(this.#writer.packet()));
    this.#writer = undefined;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item, void, undefined> {
    this.flush();
    for (const block of this.#blocks) {
      const reader = new PacketReader(await this.scratch.load(block));
      // Skip the length prefix of the packet.
      reader.int();
      while (!reader.isAtEnd) yield this.codec.read(reader);
    }
  }
}
