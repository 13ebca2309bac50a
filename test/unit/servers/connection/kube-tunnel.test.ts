/** Whether a failure of kubectl concerns one pod or the whole tunnel. The messages are those of Kubernetes 1.34. */
import { once } from 'node:events';
import { describe, expect, it, onTestFinished } from 'vitest';
import { KubeCarrier } from '../../../../src/servers/connection/tunnel/kube-carrier.js';
import { TunnelSocket } from '../../../../src/servers/connection/tunnel/tunnel-socket.js';
import { Kubectl } from '../../../../src/servers/kubernetes/kubectl.js';
import { ServerDownError } from '../../../../src/zookeeper/index.js';
import { createFakeKubectl, forbidden, type KubectlResponse } from '../../../fakes/fake-kubectl.js';

const SCOPE = { context: 'eu-1', namespace: 'prod' };
const PODS = ['zk-0', 'zk-1'].map((name) => ({ name, container: 'zookeeper', port: 2181, dnsName: undefined }));
const REFUSED = 'dial tcp 10.0.0.3:10250: connect: connection refused';
const RUNTIME = 'error: Internal error occurred: error executing command in container: failed to exec in container';
const OTHER_FORWARD = { 'pod/zk-1': 'Forwarding from 127.0.0.1:40000 -> 2181\n' };
const NO_FORWARDS = { 'port-forward': forbidden('create', 'pods/portforward') };
const TUNNEL_FAILURE = { code: 'zookeeper-unavailable', details: { reason: 'tunnel-failed' } };

/** Returns the error of a connection to the first pod. */
async function connect(responses: Record<string, KubectlResponse>): Promise<unknown> {
  const { env } = await createFakeKubectl(responses);
  const kubectl = new Kubectl(SCOPE, { env, signal: new AbortController().signal });
  const carrier = new KubeCarrier({
    kind: 'kube',
    text: 'zk',
    workload: { ...SCOPE, name: 'zk', pods: PODS },
    kubectl,
  });
  onTestFinished(() => carrier.close());
  const errors: unknown[] = await once(new TunnelSocket(carrier.openChannel({ host: 'zk-0', port: 2181 })), 'error');
  return errors[0];
}

describe('a port-forward', () => {
  const lostNode = { error: `error: error upgrading connection: error dialing backend: ${REFUSED}` };

  it('to a lost node fails for that server only', async () => {
    const error = await connect({ ...OTHER_FORWARD, 'pod/zk-0': lostNode });
    expect(error).toStrictEqual(new ServerDownError(`Kubernetes cannot reach the pod's node (${REFUSED})`));
  });

  it('is a broken tunnel if Kubernetes reaches no node', async () => {
    expect(await connect({ 'port-forward': lostNode })).toMatchObject(TUNNEL_FAILURE);
  });

  it('is a broken tunnel if the API server does not respond', async () => {
    const error = `error: error upgrading connection: error sending request: Post "https://api/api/v1/namespaces/prod/pods/zk-0/portforward": ${REFUSED}`;
    expect(await connect({ ...OTHER_FORWARD, 'pod/zk-0': { error } })).toMatchObject(TUNNEL_FAILURE);
  });

  it('to a pod that its node has just removed fails for that server only', async () => {
    const error = 'error: error upgrading connection: unable to upgrade connection: pod not found ("zk-0_prod")';
    expect(await connect({ 'pod/zk-0': { error } })).toBeInstanceOf(ServerDownError);
  });
});

describe.each([
  'cat: -: Connection reset by peer\ncommand terminated with exit code 137',
  `${RUNTIME}: failed to load task: no running task found: task 5f0c not found: not found`,
  `${RUNTIME}: failed to create exec "5f0c": cannot exec in a deleted state: unknown`,
  `error: Internal error occurred: error sending request: Post "https://node:10250/exec/prod/zk-0/zookeeper?command=bash": ${REFUSED}`,
])('a relay that ends with %j', (error) => {
  it('fails for that server only', async () => {
    expect(await connect({ ...NO_FORWARDS, 'zk-0': { error }, 'zk-1': '' })).toBeInstanceOf(ServerDownError);
  });

  it('is a broken tunnel if no pod can run a command', async () => {
    expect(await connect({ ...NO_FORWARDS, exec: { error } })).toMatchObject(TUNNEL_FAILURE);
  });
});
