/**
 * Remembers how far a log was read, in order to continue later. A log keeps its order, but its times may repeat and go
 * backwards. So the position is the last line, which is known by its stream, its time, and how many lines had both.
 */
export interface PositionedLine {
  readonly time: string;
  readonly stream: string;
  readonly line: string;
  readonly isUnfinished?: boolean;
}

interface Mark {
  readonly stream: string;
  readonly time: string;
  count: number;
}

/** The lines of stdout and stderr are stored at most this far out of order. */
const MAX_DISORDER_MS = 1000;

export class LogPosition {
  /** The last finished line of each stream. */
  readonly #marks = new Map<string, Mark>();
  #lastMark: Mark | undefined;
  #latestTime = '';
  /** How much of each stream's unfinished line is known. The line is read again when it has grown. */
  readonly #unfinished = new Map<string, { readonly time: string; readonly length: number }>();
  /** After the log was reopened, the line up to which it is skipped. */
  #skipped: Mark | undefined;

  /** The time from which to continue; undefined for the beginning. {@link advance} recognises the repeated lines. */
  get since(): string | undefined {
    const lines = [...this.#unfinished.values(), ...(this.#lastMark ? [this.#lastMark] : [])];
    return lines.map(({ time }) => time).sort()[0];
  }

  /** Prepares to skip the lines that were already seen. Call this before reading the log again. */
  reopen(): void {
    this.#skipped = this.#lastMark && { ...this.#lastMark };
  }

  /** Forgets all lines. */
  reset(): void {
    this.#marks.clear();
    this.#unfinished.clear();
    this.#lastMark = undefined;
    this.#skipped = undefined;
    this.#latestTime = '';
  }

  /** Records a line, and returns what is new of it: all, nothing, or the rest of a line that was unfinished. */
  advance<Line extends PositionedLine>(line: Line): Line | undefined {
    if (this.#skipped && this.#skip(line, this.#skipped)) return undefined;
    const { stream, time } = line;
    const start = this.#unfinished.get(stream);
    if (line.isUnfinished) this.#unfinished.set(stream, { time, length: line.line.length });
    else this.#finish(line);
    if (start?.time !== time || start.length === 0) return line;
    const rest = line.line.slice(start.length);
    return rest === '' ? undefined : { ...line, line: rest };
  }

  /** Records that an unfinished line was not shown, so that the next read returns all of it. */
  postpone({ stream, time }: PositionedLine): void {
    this.#unfinished.set(stream, { time, length: 0 });
  }

  #finish({ stream, time }: PositionedLine): void {
    this.#unfinished.delete(stream);
    const previous = this.#marks.get(stream);
    this.#lastMark = { stream, time, count: previous?.time === time ? previous.count + 1 : 1 };
    this.#marks.set(stream, this.#lastMark);
    if (time > this.#latestTime) this.#latestTime = time;
  }

  #skip(line: PositionedLine, mark: Mark): boolean {
    if (this.#isBeyond(line, mark)) {
      this.#skipped = undefined;
      return false;
    }
    if (line.stream === mark.stream && line.time === mark.time) mark.count -= 1;
    if (mark.count === 0) this.#skipped = undefined;
    return true;
  }

  /** Whether the marked line can no longer follow, for example because the log was rotated. */
  #isBeyond({ stream, time }: PositionedLine, mark: Mark): boolean {
    if (time <= this.#latestTime) return false;
    return stream === mark.stream || Date.parse(time) - Date.parse(this.#latestTime) > MAX_DISORDER_MS;
  }
}
