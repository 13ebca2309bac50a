/** Lets a client of the test reach the server in a pod. */
import { execa } from 'execa';
import type { Ensembles } from '../../scenario.js';
import { CLIENT_PORT } from './chart.js';
import type { KubernetesNode } from './node.js';

/** Returns a local address that leads to the pod's client port, until the pod is deleted. */
export async function forwardPort(
  { env }: KubernetesNode,
  { namespace, pod }: { readonly namespace: string; readonly pod: string },
  { defer }: Pick<Ensembles, 'defer'>,
): Promise<string> {
  const args = ['port-forward', `--namespace=${namespace}`, '--address=127.0.0.1', pod, `:${CLIENT_PORT}`];
  const child = execa('kubectl', args, { env, stdin: 'ignore', reject: false });
  defer(async () => {
    child.kill();
    await child;
  });
  return new Promise((resolve, reject) => {
    child.stdout.on('data', (chunk: Buffer) => {
      const [address] = /127\.0\.0\.1:\d+/.exec(chunk.toString()) ?? [];
      if (address !== undefined) resolve(address);
    });
    void child.then(({ stderr }) => reject(new Error(`kubectl port-forward has exited: ${stderr}`)));
  });
}
