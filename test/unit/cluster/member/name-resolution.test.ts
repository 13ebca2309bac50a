import { describe, expect, it } from 'vitest';
import { hostAliasesFile } from '../../../../src/cluster/member/name-resolution.js';

describe('the host aliases of a member', () => {
  it('make the names of all possible members absolute', () => {
    const lines = hostAliasesFile({ cluster: 'zk' }, null).content.split('\n');
    expect(lines).toEqual(expect.arrayContaining(['zkd-zk-1 zkd-zk-1.', 'zkd-zk-255 zkd-zk-255.']));
  });

  it("are in the engine's domain, if it has one", () => {
    expect(hostAliasesFile({ cluster: 'zk' }, 'dns.podman').content).toContain('zkd-zk-1 zkd-zk-1.dns.podman.\n');
  });

  it('have the names of the hosts on a swarm', () => {
    const hosts = { 1: { id: 'x', name: 'ada', address: '10.0.0.1' } };
    expect(hostAliasesFile({ cluster: 'zk', hosts }, null).content).toBe('ada ada.\n');
  });
});
