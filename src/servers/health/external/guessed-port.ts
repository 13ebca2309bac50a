/** Keeps a wrong guess of the client port from being reported as an outage. */
import { ZkdError } from '../../../errors.js';
import type { Connection } from '../../connection/index.js';
import { loadServerAccess } from '../probes/load-server-access.js';
import type { ProbedServer } from './probe-servers.js';

function hasResponded({ server, health: { status, probeFailure } }: ProbedServer): boolean {
  if (status || probeFailure === 'not-serving' || probeFailure === 'not-whitelisted') return true;
  return server.address.tls !== undefined && probeFailure === 'certificate-expired';
}

/** Throws `usage` if no server responds at a guessed port, unless Kubernetes shows that none of them is running. */
export async function checkGuessedPort(
  { tunnel, platform }: Connection,
  probed: readonly ProbedServer[],
): Promise<void> {
  if (!tunnel?.portGuess || !platform || probed.some(hasResponded)) return;
  const { ifAvailable } = await loadServerAccess();
  const runtimes = await Promise.all(probed.map(({ server }) => platform.accessTo(server.address).readRuntime()));
  const running = probed.find((_, index) => ifAvailable(runtimes[index])?.state !== 'stopped');
  if (!running) return;
  const { reason, flagPrefix } = tunnel.portGuess;
  const lines = [
    'Cannot determine the client port, so the state of the servers is unknown',
    `zkd guessed ${running.server.name}, which ${running.health.tlsProblem ?? 'does not respond'}`,
    `The configuration of the server cannot be used: ${reason}`,
  ];
  throw new ZkdError('usage', lines.join('\n  '), {
    suggestions: [`--${flagPrefix}kube-port PORT`],
    details: { reason: 'kube-port-unknown' },
  });
}
