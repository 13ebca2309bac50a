/** Reads a file through a shell in parts, and leaves the padding of a transaction log where it is. */
import { posix } from 'node:path';
import { MIB } from '../../runtime/bytes.js';
import { generateZeros } from '../../runtime/streams/zeros.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import type { Shell } from './shell.js';

const BLOCK_BYTES = 4096;
/** The size of the largest request. It limits how much is wasted if the caller stops reading early. */
const MAX_PART_BYTES = 8 * MIB;
const MIN_STEP_BYTES = 64 * 1024;

export class RemoteFile {
  readonly #shell: Shell;
  readonly #quotedPath: string;
  readonly #isLog: boolean;
  #estimatedEnd: number | undefined;

  constructor(
    shell: Shell,
    path: string,
    readonly size: number,
  ) {
    this.#shell = shell;
    this.#quotedPath = asShellWord(path);
    this.#isLog = posix.basename(path).startsWith('log.');
  }

  /** Yields the file from an offset. A file that cannot be read looks empty. */
  async *read(start = 0): AsyncGenerator<Uint8Array, void, undefined> {
    let offset = start;
    while (offset < this.size) {
      const partStart = offset;
      for await (const chunk of this.readPart(offset)) {
        offset += chunk.length;
        yield chunk;
      }
      if (offset === partStart) return;
    }
  }

  /** Yields as much from an offset as one request should transfer. */
  async *readPart(offset: number): AsyncGenerator<Uint8Array, void, undefined> {
    const limit = Math.min(roundDown(offset, MAX_PART_BYTES) + MAX_PART_BYTES, this.size);
    if (!this.#isLog) return yield* this.#transfer(offset, limit);
    // Many callers need only the first record.
    if (offset === 0) return yield* this.#transfer(0, Math.min(BLOCK_BYTES, limit));
    const end = await this.estimateEnd();
    if (offset < end) return yield* this.#transfer(offset, Math.min(end, limit));
    if (await this.#hasOnlyZerosFrom(offset)) return yield* generateZeros(this.size - offset);
    const stepEnd = roundDown(offset + Math.max(offset / 8, MIN_STEP_BYTES), BLOCK_BYTES);
    yield* this.#transfer(offset, Math.min(stepEnd, limit));
  }

  /**
   * Returns where the padding of a log seems to start, from a binary search for a block of zeros. More data can follow,
   * because a log can grow, be damaged, or have a znode that is full of zeros.
   */
  async estimateEnd(): Promise<number> {
    if (this.size <= BLOCK_BYTES) return this.size;
    // A command substitution drops zeros. The search starts low, because many logs are short.
    const script = `low=1 high=${Math.ceil(this.size / BLOCK_BYTES)}
while [ $low -lt $high ]; do
  middle=$(((low + high) / 2))
  if [ $middle -gt $((low * 4)) ]; then middle=$((low * 4)); fi
  block=$(dd if=${this.#quotedPath} bs=${BLOCK_BYTES} skip=$middle count=1)
  if [ -n "$block" ]; then low=$((middle + 1)); else high=$middle; fi
done 2>/dev/null
echo $low`;
    this.#estimatedEnd ??= BLOCK_BYTES * (Number(await this.#shell.readText(script)) || 1);
    return this.#estimatedEnd;
  }

  /** Checks the rest of the file next to it, where GNU grep skips its holes. Returns false with any other grep. */
  async #hasOnlyZerosFrom(offset: number): Promise<boolean> {
    const blocks = Math.floor(offset / BLOCK_BYTES);
    // BusyBox's grep accepts these options, but takes minutes.
    const script = `(grep --version >/dev/null && dd bs=${BLOCK_BYTES} skip=${blocks} count=0 && grep -acz -m 1 .; echo $?) 2>/dev/null <${this.#quotedPath}`;
    return (await this.#shell.readText(script)) === '0\n1\n';
  }

  async *#transfer(start: number, end: number): AsyncGenerator<Uint8Array, void, undefined> {
    const isAligned = start % MIB === 0 && (end % MIB === 0 || (end === this.size && !this.#isLog));
    const blockBytes = isAligned ? MIB : BLOCK_BYTES;
    const first = Math.floor(start / blockBytes);
    const count = Math.ceil(end / blockBytes) - first;
    const command = `dd if=${this.#quotedPath} bs=${blockBytes} skip=${first} count=${count} 2>/dev/null`;
    let position = first * blockBytes;
    for await (const chunk of this.#shell.run(command)) {
      const requested = chunk.subarray(Math.max(start - position, 0), Math.max(end - position, 0));
      position += chunk.length;
      if (requested.length > 0) yield requested;
    }
  }
}

const roundDown = (value: number, unit: number): number => Math.floor(value / unit) * unit;
