import { describe, expect, it } from 'vitest';
import { describeOwner } from '../../../../src/cli/render/sessions/owner.js';
import { ClientPodFinder } from '../../../../src/servers/kubernetes/client-pods.js';
import { Kubectl } from '../../../../src/servers/kubernetes/kubectl.js';
import { findClients, hostOf, identifyConnection } from '../../../../src/servers/sessions/index.js';
import { createFakeKubectl, forbidden, type KubectlResponse } from '../../../fakes/fake-kubectl.js';

const STARTED_AT = '2026-01-01T10:00:00Z';
const PODS = [`shop\tweb-1\t${STARTED_AT}\t\t10.0.0.5 fd00::5`, `system\tagent\t${STARTED_AT}\ttrue\t10.1.0.1`].join(
  '\n',
);
const IN_ALL_NAMESPACES = forbidden('list', 'pods', 'at the cluster scope');

async function createFinder(responses: Record<string, KubectlResponse>) {
  const { env, readCalls } = await createFakeKubectl(responses);
  const kubectl = new Kubectl({ context: 'eu-1', namespace: 'prod' }, { env, signal: new AbortController().signal });
  return { finder: new ClientPodFinder(kubectl), readCalls };
}

async function identify(address: string, responses: Record<string, KubectlResponse>, connectedAt = '2026-01-02') {
  const { finder } = await createFinder(responses);
  const warnings: string[] = [];
  const platform = { accessTo: () => expect.unreachable(), findClientPods: finder.find.bind(finder) };
  const search = {
    connection: { platform },
    queryEngine: () => expect.unreachable(),
    warn: warnings.push.bind(warnings),
  };
  const clients = await findClients(search, new Set([hostOf(address)]));
  const identified = identifyConnection({ address, establishedAtMs: Date.parse(connectedAt) }, clients);
  return { owner: { address, member: 1, declared: null, ...identified }, warnings };
}

describe('a client on Kubernetes', () => {
  it.each(['10.0.0.5:4000', '[fd00:0:0:0:0:0:0:5]:4000'])('at %s is named by its pod', async (address) => {
    const { owner } = await identify(address, { pods: PODS });
    expect(owner).toMatchObject({ address, pod: { namespace: 'shop', name: 'web-1' }, certainty: 'exact' });
    expect(describeOwner(owner)).toBe('pod shop/web-1');
  });

  it.each([
    ["has its node's address", '10.1.0.1:4000', undefined],
    ['comes through a port-forward', '127.0.0.1:4000', undefined],
    ['connected before the pod with its address started', '10.0.0.5:4000', '2025-12-31'],
  ])('has no pod if it %s', async (_, address, connectedAt) => {
    expect((await identify(address, { pods: PODS }, connectedAt)).owner).toMatchObject({
      pod: null,
      certainty: 'unknown',
    });
  });

  it("is searched in the ZooKeeper's namespace if the others are forbidden", async () => {
    const responses = { '--all-namespaces': IN_ALL_NAMESPACES, pods: PODS };
    expect((await identify('10.0.0.5:1', responses)).owner.pod?.name).toBe('web-1');
    expect((await identify('10.0.0.6:1', responses)).owner.cause).toContain('only namespace "prod"');
  });

  it('keeps its address if no pod may be listed, and the permission is named', async () => {
    const { owner, warnings } = await identify('10.0.0.5:1', { pods: forbidden('list', 'pods') });
    expect([describeOwner(owner), warnings]).toEqual(['10.0.0.5:1', [expect.stringContaining('"list pods"')]]);
  });
});

it('many clients take one list of pods, which is not repeated at once', async () => {
  const { finder, readCalls } = await createFinder({ pods: PODS });
  const addresses = Array.from({ length: 50 }, (_, index) => `10.0.0.${index}`);
  await Promise.all([finder.find(addresses), finder.find(addresses)]);
  expect(await readCalls()).toHaveLength(1);
});
