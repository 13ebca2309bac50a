/** Checks the file that comes with a request for a preview. */
import { Readable } from 'node:stream';
import { ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { gunzip } from '../../runtime/streams/compress.js';
import { detectGzip } from '../../runtime/streams/detect-gzip.js';
import { formatSize } from '../../runtime/text/quantities.js';
import type { Advice } from '../../runtime/text/suggestion.js';
import { MAX_FILE_BYTES } from '../files.js';

export interface ChosenFile {
  /** The name, as an argument of a command. */
  readonly name: string;
  readonly size: number;
  /** The browser leaves this empty if the size is above the limit. */
  readonly content: Buffer;
}

/** Reads the fields `fileName` and `fileSize` of a request, and the `fileContent` that the server has added. */
export function chosenFileOf({ fileName, fileSize, fileContent }: Readonly<Record<string, unknown>>): ChosenFile {
  if (typeof fileName !== 'string' || typeof fileSize !== 'number' || !Buffer.isBuffer(fileContent))
    throw new ZkdError('usage', 'The request requires a file');
  return { name: fileName.startsWith('-') ? `./${fileName}` : fileName, size: fileSize, content: fileContent };
}

function tooLargeError(subject: string, command: Advice | undefined): ZkdError {
  return new ZkdError('refused', `${subject} is larger than the limit of ${formatSize(MAX_FILE_BYTES)}`, {
    suggestions: command ? ['The command has no such limit:', command] : [],
  });
}

/** Throws if the file is above the limit, or has not arrived completely. `command` accepts a larger file. */
export function checkFileSize({ size, content }: ChosenFile, command?: Advice): void {
  if (size > MAX_FILE_BYTES) throw tooLargeError('The file', command);
  if (content.length !== size) throw new ZkdError('usage', 'The file has not arrived completely: choose it again');
}

/** Rejects as soon as a gzip file has expanded beyond the limit. */
export async function checkUnpackedSize({ content }: ChosenFile, command: Advice): Promise<void> {
  const { isGzip, bytes } = await detectGzip(Readable.from([content]));
  if (!isGzip) return;
  const isTooLarge = async (): Promise<boolean> => {
    let size = 0;
    for await (const chunk of gunzip(bytes)) {
      size += chunk.length;
      if (size > MAX_FILE_BYTES) return true;
    }
    return false;
  };
  if (await isTooLarge().catch(ignoreError('The import reports a damaged file')))
    throw tooLargeError('The unpacked file', command);
}
