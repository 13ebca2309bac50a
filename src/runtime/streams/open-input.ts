/** Opens a file that the user has named. */
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { hasSystemCode, messageOf, ZkdError } from '../../errors.js';

export type InputChunks = AsyncIterable<Uint8Array | string>;

/**
 * Streams the bytes of a file, or of stdin for `-`. Rejects with `usage` if the file is missing or unreadable; `label`
 * names it in the error.
 */
export async function openInput(file: string, stdin: InputChunks, label = 'The file'): Promise<InputChunks> {
  if (file === '-') return stdin;
  const stream = createReadStream(file);
  const throwUnreadable = (error: unknown): never => {
    if (hasSystemCode(error, 'EISDIR')) throw new ZkdError('usage', `${label} cannot be read: "${file}" is a folder`);
    throw new ZkdError('usage', `${label} cannot be read: ${messageOf(error)}`, { cause: error });
  };
  await once(stream, 'open').catch(throwUnreadable);
  return readChunks(stream as AsyncIterable<Uint8Array>, throwUnreadable);
}

/**
 * Yields the chunks of a stream, and passes read errors to `throwUnreadable`. A directory, for example, can be opened
 * but not read.
 */
async function* readChunks(
  stream: AsyncIterable<Uint8Array>,
  throwUnreadable: (error: unknown) => never,
): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    yield* stream;
  } catch (error) {
    throwUnreadable(error);
  }
}
