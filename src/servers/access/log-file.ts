/** Reads a log file through a shell. It polls the file, so that nothing keeps running on the host. */
import type { LogLine } from '../../engine/index.js';
import { pause } from '../../runtime/async/pause.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import { parseLogTime, TIMESTAMP, toLogTime } from '../../runtime/text/log-time.js';
import { decodeLines, POLL_INTERVAL_MS } from './log-stream.js';
import type { FilePosition, LogCursor, LogStream, LogStreamOptions } from './server-access.js';
import type { Shell } from './shell.js';
import { Unavailable } from './unavailable.js';

const LEADING_TIMESTAMP = new RegExp(String.raw`^\[?(${TIMESTAMP})`);
/** The maximum number of lines at the start of a file that wait for the time of a later line. */
const MAX_UNTIMED_LINES = 10_000;
const NEWLINE = 10;

interface LogFile {
  readonly path: string;
  /** The offset of the server's time zone, such as +0200. */
  readonly zone: string;
}

interface FileStatus {
  readonly inode: string;
  readonly size: number;
  readonly modifiedAtMs: number;
}

export class LogFileReader {
  constructor(
    private readonly shell: Shell,
    private readonly file: LogFile,
    private readonly cursor: LogCursor,
  ) {}

  async *read({ tail, since = '', follow, signal }: LogStreamOptions): LogStream {
    for (;;) {
      const status = await this.#readStatus(this.file.path);
      if (!status) {
        yield new Unavailable(`its log ${this.file.path} cannot be read`);
        return;
      }
      for await (const line of this.#readNewLines(status, tail)) if (line.time >= since) yield line;
      if (!follow) return;
      await pause(POLL_INTERVAL_MS, signal);
    }
  }

  async #readStatus(path: string): Promise<FileStatus | undefined> {
    const word = asShellWord(path);
    const text = await this.shell.readText(`[ -r ${word} ] && stat -L -c '%i %s %Y' ${word}`);
    const [, inode, size, seconds] = /^(\d+) (\d+) (\d+)$/m.exec(text) ?? [];
    return inode === undefined ? undefined : { inode, size: Number(size), modifiedAtMs: 1000 * Number(seconds) };
  }

  async *#readNewLines(status: FileStatus, tail: number | undefined): AsyncGenerator<LogLine, void, undefined> {
    const { path } = this.file;
    const known = this.cursor.file;
    if (known && known.inode !== status.inode) yield* this.#readRotatedFile(known);
    const isContinued = known?.inode === status.inode && known.offset <= status.size;
    const position = isContinued ? known : { path, inode: status.inode, offset: 0, time: undefined };
    if (!known && tail !== undefined) position.offset = await this.#findTail(status, tail);
    this.cursor.file = position;
    yield* this.#readRange(path, position, status);
  }

  /** Reads the lines that were written just before the file was renamed. */
  async *#readRotatedFile(position: FilePosition): AsyncGenerator<LogLine, void, undefined> {
    const folder = `"$(dirname ${asShellWord(position.path)})"`;
    const lines = (await this.shell.readText(`stat -c '%i %n' ${folder}/*`)).split('\n');
    const prefix = `${position.inode} `;
    const path = lines.find((line) => line.startsWith(prefix))?.slice(prefix.length);
    const status = path ? await this.#readStatus(path) : undefined;
    if (path && status) yield* this.#readRange(path, position, status);
  }

  /** Returns the offset of the last lines. */
  async #findTail({ size }: FileStatus, count: number): Promise<number> {
    const command = `head -c ${size} ${asShellWord(this.file.path)} | tail -n ${count} | wc -c`;
    return size - Number(await this.shell.readText(command));
  }

  async *#readRange(
    path: string,
    position: FilePosition,
    status: FileStatus,
  ): AsyncGenerator<LogLine, void, undefined> {
    if (position.offset >= status.size) return;
    const command = `tail -c +${position.offset + 1} ${asShellWord(path)} | head -c ${status.size - position.offset}`;
    // The first lines, such as those of the start script, get the time of the first line that has one.
    const untimed: string[] = [];
    const flush = (time: string): LogLine[] => untimed.splice(0).map((line) => ({ time, stream: 'stdout', line }));
    const modifiedAt = toLogTime(status.modifiedAtMs);
    for await (const line of decodeLines(takeCompleteLines(this.shell.run(command), position))) {
      position.time = this.#parseTime(line) ?? position.time;
      untimed.push(line);
      if (position.time !== undefined || untimed.length >= MAX_UNTIMED_LINES) yield* flush(position.time ?? modifiedAt);
    }
    yield* flush(modifiedAt);
  }

  #parseTime(line: string): string | undefined {
    const timestamp = LEADING_TIMESTAMP.exec(line)?.[1];
    const parsed = parseLogTime(timestamp);
    if (!parsed || parsed.hasZone) return parsed?.time;
    return parseLogTime(`${timestamp}${this.file.zone}`)?.time;
  }
}

/** Yields the bytes up to the last line end, and advances the position. The rest is still being written. */
async function* takeCompleteLines(
  chunks: AsyncIterable<Uint8Array>,
  position: FilePosition,
): AsyncGenerator<Uint8Array, void, undefined> {
  const pending: Uint8Array[] = [];
  for await (const chunk of chunks) {
    const end = chunk.lastIndexOf(NEWLINE) + 1;
    if (end > 0) {
      const lines = Buffer.concat([...pending.splice(0), chunk.subarray(0, end)]);
      position.offset += lines.length;
      yield lines;
    }
    pending.push(chunk.subarray(end));
  }
}
