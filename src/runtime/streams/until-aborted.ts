/** Lets a signal stop the reading of a stream. */

/** Yields the chunks, and rejects with the signal's reason at the first one after an abort. That closes the source. */
export async function* untilAborted<T>(
  chunks: AsyncIterable<T>,
  signal: AbortSignal | undefined,
): AsyncGenerator<T, void, undefined> {
  for await (const chunk of chunks) {
    signal?.throwIfAborted();
    yield chunk;
  }
}
