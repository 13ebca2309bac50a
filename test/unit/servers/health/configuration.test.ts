/** What the status takes from the servers' configuration, and what it does without it. */
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../../src/errors.js';
import type { ProbeFailure } from '../../../../src/reasons.js';
import { NO_CONTAINER, toNetworkSettings, type ServerRuntime } from '../../../../src/servers/access/index.js';
import { parseProcessFacts } from '../../../../src/servers/access/process-facts.js';
import { Connection, type ServerInspector } from '../../../../src/servers/connection/index.js';
import { checkExternalServers } from '../../../../src/servers/health/index.js';
import { RUNTIME } from '../../../support/doctor-facts.js';

const FACTS = parseProcessFacts(
  new Map([
    ['myid', '2'],
    ['secureClientPort', '2181'],
    ['configured server.1', 'zk-0.nodes:2888:3888;127.0.0.1:12180'],
    ['configured server.2', '0.0.0.0:2888:3888;127.0.0.1:12181'],
  ]),
);

const fail = (): never => {
  throw new Error('Only four-letter words are expected');
};

/** Checks the pod zk-1, whose port is a guess. */
function checkPod(failure: ProbeFailure, state: ServerRuntime['state']) {
  const queryServer = async ({ host }: { readonly host: string }): Promise<string> => {
    const reason = host === 'zk-1' ? failure : 'port-closed';
    throw new ZkdError('zookeeper-unavailable', 'No status', { details: { reason } });
  };
  const portGuess = { reason: 'no shell', flagPrefix: '' };
  const tunnel = { setupMs: 0, connect: fail, leadsTo: 'pods' as const, isOwnHost: () => true, portGuess };
  const platform = { accessTo: () => ({ ...NO_CONTAINER, readRuntime: async () => ({ ...RUNTIME, state }) }) };
  const access = { servers: [{ host: 'zk-1', port: 2181 }], tunnel, platform };
  const inspector = { readProcessFacts: async () => FACTS } as unknown as ServerInspector;
  const probe = Object.assign(queryServer, { roundTrip: fail });
  return checkExternalServers(new Connection(access, { queryServer, openSession: fail }), { probe, inspector });
}

describe('a guessed port that does not respond', () => {
  it.each(['port-closed', 'tls-failed'] as const)('is not an outage of a running pod: %s', async (failure) => {
    const error = { code: 'usage', suggestions: ['--kube-port PORT'] };
    await expect(checkPod(failure, 'running')).rejects.toMatchObject(error);
  });

  it('does not hide that no pod is running', async () => {
    expect((await checkPod('port-closed', 'stopped')).status.healthy).toBe(false);
  });
});

describe('the configuration file', () => {
  it('provides the id and the missing members of a server without a quorum', async () => {
    const { status } = await checkPod('not-serving', 'running');
    expect(status).toMatchObject({ cluster: { size: 2 }, causes: [{ member: 2 }, { member: 1 }] });
  });

  it("has the plain port in the server's own line", () => {
    expect(toNetworkSettings(FACTS)).toMatchObject({ plainPort: 12_181, tlsPort: 2181 });
  });
});
