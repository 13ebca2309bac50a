/** Runs the relay in a container of the engine, and presents it as a socket. */
import { Duplex, Readable } from 'node:stream';
import type { AttachedExec, Engine } from '../../../engine/index.js';
import { summarizeErrorOutput } from '../../../runtime/text/error-output.js';
import { ServerDownError } from '../../../zookeeper/index.js';
import { findRelayError, relayCommand } from './relay.js';

const SIGNAL_EXIT_CODES = 128;

/** A failure of the relay itself, which says nothing about the server. */
export class RelayError extends Error {}

export async function openRelay(engine: Engine, id: string, port: number, hosts: readonly string[]): Promise<Duplex> {
  const exec = await engine.attachExec(id, {
    command: relayCommand(port, hosts),
    env: { LC_ALL: 'C' },
    hasInput: true,
  });
  const response = Readable.from(readResponse(exec));
  const socket = new Duplex({
    read: () => void response.resume(),
    write: (chunk: Buffer, _encoding, done) => void exec.write(chunk).then(() => done()),
    final(done) {
      exec.endInput();
      done();
    },
    destroy(error, done) {
      exec.close();
      done(error);
    },
  });
  response.on('data', (chunk: Buffer) => {
    if (!socket.push(chunk)) response.pause();
  });
  response.on('end', () => socket.push(null));
  response.on('error', (error) => socket.destroy(error));
  return socket;
}

/** Yields what the server sends. Throws if the relay has not reached it. */
async function* readResponse(exec: AttachedExec): AsyncGenerator<Buffer, void, undefined> {
  let stderr = '';
  let hasResponded = false;
  for await (const { stream, data } of exec.output) {
    hasResponded ||= stream === 'stdout';
    if (stream === 'stdout') yield data;
    else stderr += data.toString();
  }
  if (hasResponded) return;
  const { exitCode, startError } = await exec.end();
  if (exitCode === 0) return;
  const cause = startError ?? summarizeErrorOutput(stderr) ?? `exit code ${exitCode}`;
  // The end of a container kills its relays.
  if (exitCode > SIGNAL_EXIT_CODES) throw new ServerDownError('the relay in its container was ended by a signal');
  throw findRelayError(stderr) ?? new RelayError(cause);
}
