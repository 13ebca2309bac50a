/** Reads the body of a request to the web UI, up to a limit. */
import type { IncomingMessage } from 'node:http';
import { ZkdError } from '../errors.js';
import { KIB, MIB } from '../runtime/bytes.js';
import { parseStoredObject } from '../runtime/stored-format.js';
import { readAtMost } from '../runtime/streams/read-at-most.js';
import type { RequestBody } from './changes/make-plan.js';
import { MAX_FILE_BYTES } from './files.js';

const MAX_JSON_BYTES = 4 * MIB;

function readBytes(request: IncomingMessage, maxBytes: number): Promise<Buffer> {
  if (Number(request.headers['content-length']) > maxBytes)
    throw new ZkdError('usage', `The request is larger than the limit of ${maxBytes / MIB} MB`, {
      details: { reason: 'too-large' },
    });
  return readAtMost(request, { label: 'The request', maxKilobytes: maxBytes / KIB });
}

export async function readBody(request: IncomingMessage): Promise<RequestBody> {
  return parseStoredObject(await readBytes(request, MAX_JSON_BYTES)) ?? {};
}

/** Reads a line of JSON, and adds the bytes that follow it as `fileContent`. */
export async function readBodyWithFile(request: IncomingMessage): Promise<RequestBody> {
  const bytes = await readBytes(request, MAX_JSON_BYTES + MAX_FILE_BYTES);
  const fileStart = bytes.indexOf('\n') + 1;
  return { ...parseStoredObject(bytes.subarray(0, fileStart)), fileContent: bytes.subarray(fileStart) };
}
