import { describe, expect, it } from 'vitest';
import {
  describeUnreachable,
  reachabilityOf,
  unreachableNewEnsembleError,
} from '../../../../src/cluster/observe/reachability.js';
import {
  sharesHostNetwork,
  type Reachability,
  type ClientLocation,
} from '../../../../src/cluster/topology/client-location.js';
import type { ContainerDetails, ContainerNetwork, EngineEndpoint } from '../../../../src/engine/index.js';
import { observedMember } from '../../../support/worlds/observed-ensemble.js';
import { sampleRecord } from '../../../support/worlds/sample-ensemble.js';

const LOCAL: EngineEndpoint = { kind: 'unix', url: 'unix:///x.sock', remoteHost: null, source: 'a test' };
const FAR: EngineEndpoint = { kind: 'ssh', url: 'ssh://me@far', remoteHost: 'far', source: 'a test' };

const on = (name: string, gateway?: string): ContainerNetwork => ({
  name,
  id: name,
  address: '172.30.0.9',
  ...(gateway ? { gateway } : {}),
});
const inside = (...networks: ContainerNetwork[]): ContainerDetails => {
  const { details } = observedMember(sampleRecord(), 1, { name: 'ci', networks });
  return details as ContainerDetails;
};
const HOST_NETWORK: ContainerNetwork = { name: 'host', id: '', address: '' };

/** Returns the kind and the host as one string. */
function summarize(reach: Reachability): string {
  return reach.kind === 'internal' ? 'internal' : `${reach.kind} ${reach.host}`;
}

describe('members are reached', () => {
  it.each<[string, EngineEndpoint, ContainerDetails | undefined, string, string]>([
    ['where they are published, from the host of a local engine', LOCAL, undefined, '127.0.0.1', 'published 127.0.0.1'],
    ['on one address of that host', LOCAL, undefined, '10.0.0.5', 'published 10.0.0.5'],
    ['on its loopback where they are published everywhere', LOCAL, undefined, '0.0.0.0', 'published 127.0.0.1'],
    [
      'by their names, from a container on their network',
      LOCAL,
      inside(on('bridge'), on('zkd-zk')),
      '127.0.0.1',
      'internal',
    ],
    ['by their names also where the engine is spoken to by tcp', FAR, inside(on('zkd-zk')), '0.0.0.0', 'internal'],
    [
      'as from the host, from a container with its network',
      LOCAL,
      inside(HOST_NETWORK),
      '127.0.0.1',
      'published 127.0.0.1',
    ],
    [
      'not on its loopback, from another container',
      LOCAL,
      inside(on('bridge', '172.17.0.1')),
      '127.0.0.1',
      'none 127.0.0.1',
    ],
    [
      'not, from a container without a network',
      LOCAL,
      inside({ name: 'none', id: '', address: '' }),
      '0.0.0.0',
      'none 127.0.0.1',
    ],
    [
      'not by a network that is only configured',
      LOCAL,
      inside({ name: 'zkd-zk', id: '', address: '' }),
      '127.0.0.1',
      'none 127.0.0.1',
    ],
    [
      'through the gateway, from another container',
      LOCAL,
      inside(on('bridge', '172.17.0.1')),
      '0.0.0.0',
      'published 172.17.0.1',
    ],
    [
      'at their address, from another container',
      LOCAL,
      inside(on('bridge', '172.17.0.1')),
      '10.0.0.5',
      'published 10.0.0.5',
    ],
    ['at the host of a remote engine', FAR, undefined, '0.0.0.0', 'published far'],
    ['at that host, from a container of a remote engine', FAR, inside(on('bridge')), '10.0.0.5', 'published far'],
    ['not on the loopback of a remote engine', FAR, undefined, '127.0.0.1', 'none 127.0.0.1'],
  ])('%s', (_, endpoint, ownContainer, bind, expected) => {
    expect(summarize(reachabilityOf({ endpoint, ownContainer }, { network: 'zkd-zk', bind }))).toBe(expected);
  });

  it('or the reason and the fix are reported', () => {
    const off = reachabilityOf(
      { endpoint: LOCAL, ownContainer: inside(on('bridge')) },
      { network: 'zkd-zk', bind: '127.0.0.1' },
    );
    expect(describeUnreachable(off)).toBe(
      'cannot be reached from here: zkd runs in container "ci", which is not on network "zkd-zk" (docker network connect zkd-zk ci)',
    );
    const far = reachabilityOf({ endpoint: FAR, ownContainer: undefined }, { network: 'zkd-zk', bind: '127.0.0.1' });
    expect(describeUnreachable(far)).toBe(
      'cannot be reached from here: its port is published on 127.0.0.1 of far only',
    );
    expect(describeUnreachable({ kind: 'internal' })).toBeNull();
  });
});

describe('the host network of the engine', () => {
  it.each<[string, ClientLocation, boolean]>([
    ['is shared by a process on that host', { endpoint: LOCAL, ownContainer: undefined }, true],
    ['is shared by a container with --network host', { endpoint: LOCAL, ownContainer: inside(HOST_NETWORK) }, true],
    ['is not shared by another container', { endpoint: LOCAL, ownContainer: inside(on('bridge')) }, false],
    ['is not shared by another machine', { endpoint: FAR, ownContainer: undefined }, false],
  ])('%s', (_, location, expected) => expect(sharesHostNetwork(location)).toBe(expected));
});

describe('the suggestion for a new ensemble that would be unreachable', () => {
  const suggest = (location: ClientLocation, mode: 'up' | 'run' = 'up'): string[] => {
    const reach = reachabilityOf(location, { network: 'zkd-zk', bind: '127.0.0.1' });
    if (reach.kind !== 'none') throw new Error('reached');
    const { code, suggestions } = unreachableNewEnsembleError({ name: 'zk', mode }, reach, location);
    expect(code).toBe('usage');
    return suggestions.map(String);
  };

  it("is a network that zkd's container is already on", () => {
    expect(suggest({ endpoint: LOCAL, ownContainer: inside(on('bridge'), on('job')) })[0]).toBe(
      'Run the same command with --network job',
    );
  });

  it('is a new network if the container is on none with DNS', () => {
    expect(suggest({ endpoint: LOCAL, ownContainer: inside(on('bridge')) }).slice(0, 3)).toEqual([
      'docker network create zk-net',
      'docker network connect zk-net ci',
      'Then run the same command with --network zk-net',
    ]);
  });

  it("includes --bind with the gateway of zkd's container, which makes the ensemble reachable", () => {
    const location = { endpoint: LOCAL, ownContainer: inside(on('job', '172.30.0.1')) };
    expect(suggest(location)).toContain('Or run the same command with --bind 172.30.0.1');
    expect(reachabilityOf(location, { network: 'zkd-zk', bind: '172.30.0.1' }).kind).toBe('published');
  });

  it('includes --no-wait for up, but not for run', () => {
    const location = { endpoint: LOCAL, ownContainer: inside(on('job')) };
    expect(suggest(location, 'up').join()).toContain('--no-wait');
    expect(suggest(location, 'run').join()).not.toContain('--no-wait');
  });

  it('is --bind on a remote engine', () => {
    expect(suggest({ endpoint: FAR, ownContainer: undefined })).toEqual(['--bind ADDRESS']);
  });
});
