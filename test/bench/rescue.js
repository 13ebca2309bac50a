// Compares a whole rescue on Kubernetes with one `kubectl cp` of a pod's data folder. Two of three pods crash with
// damaged logs. The time of the rescue includes writing its runbook, and the stop and the start of the servers.
import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { openSession, parseConnectString } from '../../dist/zookeeper/index.js';
import { compareSeveral, median, timeProcess } from './measure.js';

const ZNODE_BYTES = 100_000;
const WRITES_AT_ONCE = 10;
const BASELINE_ROUNDS = 3;
const megabytesOf = (nodes) => (nodes * ZNODE_BYTES) / 1e6;

/** The limits let the servers write a snapshot of the data on a slow machine. */
export const rescueOptions = (nodes) => ({
  heapMb: Math.ceil(256 + 2.5 * megabytesOf(nodes)),
  config: ['initLimit=30', 'syncLimit=30'],
});

/** Returns lines of JSON, which gzip reduces to about a quarter. */
function createData() {
  let text = '';
  for (let line = 0; text.length < ZNODE_BYTES; line += 1)
    text += `${JSON.stringify({ id: randomUUID(), host: `node-${line}.example.com`, port: 8080, state: 'active' })}\n`;
  return Buffer.from(text.slice(0, ZNODE_BYTES));
}

async function fill(address, megabytes) {
  const session = await openSession({ servers: parseConnectString(address).servers, sessionTimeoutMs: 40_000 });
  const data = createData();
  for (let first = 0; first * ZNODE_BYTES < megabytes * 1e6; first += WRITES_AT_ONCE)
    await Promise.all(Array.from({ length: WRITES_AT_ONCE }, (_, at) => session.create(`/data-${first + at}`, data)));
  await session.close();
}

async function crash(node, pod, dataFolder) {
  const damage = `for log in ${dataFolder}/version-2/log.*; do dd if=/dev/zero of=$log bs=16 count=1 conv=notrunc; done`;
  // The shell may end with its pod.
  await node.kubectl('exec', '--namespace=prod', pod, '--', 'sh', '-c', `${damage}; kill 1`).catch(() => undefined);
  await node.kubectl('wait', '--namespace=prod', `pod/${pod}`, '--for=condition=Ready=false', '--timeout=100s');
}

export async function compareRescue({ node, pods, dataFolder, address, folder, env }, { nodes, zkdArgs }) {
  const [survivor, ...others] = pods;
  await fill(address, megabytesOf(nodes));
  const copies = [];
  while (copies.length < BASELINE_ROUNDS) {
    const copy = join(folder, 'copy');
    copies.push(await timeProcess('kubectl', ['cp', `prod/${survivor}:${dataFolder}`, copy], env));
    rmSync(copy, { recursive: true });
  }
  for (const pod of others) await crash(node, pod, dataFolder);
  // The runbook keeps its copies in the folder in which it was written.
  process.chdir(folder);
  const args = zkdArgs('rescue', '--runbook', 'recover.sh', '--timeout', '10m');
  const writeMs = await timeProcess(process.execPath, args, env);
  const isComplete = (output) => output.includes('serve the recovered data');
  const runMs = await timeProcess('bash', ['recover.sh'], env, { input: 'yes\nyes\n', isComplete });
  const name = `cluster rescue --kube and its runbook, ${megabytesOf(nodes)} MB`;
  const comparisons = [{ name, baseline: "kubectl cp of one pod's data folder", goal: 12 }];
  return compareSeveral({ comparisons, rounds: 1, isWarm: true, measure: () => [median(copies), writeMs + runMs] });
}
