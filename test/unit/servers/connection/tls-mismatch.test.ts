import { describe, expect, it, vi } from 'vitest';
import { withTlsDiagnosis } from '../../../../src/servers/connection/tls-mismatch.js';
import { ZkdError } from '../../../../src/errors.js';
import type { ProbeFailure } from '../../../../src/reasons.js';
import type { FourLetterProbe } from '../../../../src/zookeeper/index.js';

const PLAIN = { host: 'zk', port: 2181 };
const WITH_TLS = { ...PLAIN, tls: {} };
const OPTIONS = { timeoutMs: 1 };

function fail(reason: ProbeFailure, tlsProblem?: string): never {
  throw new ZkdError('zookeeper-unavailable', reason, { details: { reason, ...(tlsProblem && { tlsProblem }) } });
}

describe('a four-letter word', () => {
  it('names the flag if the port requires TLS', async () => {
    const probe = withTlsDiagnosis(async ({ tls }) => (tls ? fail('tls-failed', 'has a certificate') : fail('silent')));
    await expect(probe(PLAIN, 'srvr', OPTIONS)).rejects.toThrow('zk:2181 requires TLS: use --tls-ca');
  });

  it('reports that the port does not use TLS', async () => {
    const probe = withTlsDiagnosis(async ({ tls }) => (tls ? fail('closed') : 'Mode: leader'));
    await expect(probe(WITH_TLS, 'srvr', OPTIONS)).rejects.toThrow('zk:2181 does not use TLS on this port');
  });

  it('reports the timeout if the server responds to neither protocol, and tries TLS only once', async () => {
    const network = vi.fn<FourLetterProbe>(async () => fail('silent'));
    const probe = withTlsDiagnosis(network);
    await expect(probe(PLAIN, 'srvr', OPTIONS)).rejects.toThrow('silent');
    await expect(probe(PLAIN, 'srvr', OPTIONS)).rejects.toThrow('silent');
    expect(network).toHaveBeenCalledTimes(3);
  });

  it('does not try TLS on a server that has responded before', async () => {
    const network = vi.fn<FourLetterProbe>(async (_, word) => (word === 'ruok' ? 'imok' : fail('silent')));
    const probe = withTlsDiagnosis(network);
    await probe(PLAIN, 'ruok', OPTIONS);
    await expect(probe(PLAIN, 'dump', OPTIONS)).rejects.toThrow('silent');
    expect(network).toHaveBeenCalledTimes(2);
  });
});
