/**
 * The client of the npm package `zookeeper`, for `ZKD_CLIENT=zookeeper`. All workarounds for its bugs are in this
 * directory.
 */
import type { ClientKind } from '../session/connect.js';
import type { SessionOptions } from '../port.js';
import { setExtraStdioProvider } from '../../runtime/process/extra-stdio.js';
import { makeStepwiseCreate } from './create-with-acl.js';
import { maskInheritedSockets } from './inherited-sockets.js';
import { makeOpenClient } from './open.js';
import { ProtocolSession } from './protocol-session.js';

/** Returns the client implementation for one session. Call it again for each new session. */
export function npmClient(options: SessionOptions): ClientKind {
  setExtraStdioProvider(maskInheritedSockets);
  return { open: makeOpenClient(new ProtocolSession(options)), createInSteps: makeStepwiseCreate() };
}
