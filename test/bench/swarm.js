// Measures an ensemble on a swarm of three hosts, each an engine in its own namespaces. This requires root.
import { fileURLToPath } from 'node:url';
import { loadSwarmHosts } from '../support/machines/load-swarm-hosts.js';
import { SERVER_JVMFLAGS } from './bare-engine.js';
import { SETUP_CACHE } from './cache.js';
import { findKazoo } from './kazoo.js';
import { against, compareSeveral } from './measure.js';

const NAMES = ['host1', 'host2', 'host3'];
const CONNECT = NAMES.map((name) => `${name}:2181`).join(',');
const CHANGE_GOAL_MS = 20_000;
/** `syncLimit` ticks, and three seconds for the election. */
const PAUSE_GOAL_MS = 5 * 2000 + 3000;

const pathOf = (file) => fileURLToPath(new URL(file, import.meta.url));
const shellLine = (...words) => words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ');
const node = (script, ...args) => shellLine(process.execPath, pathOf(script), ...args);

/** Returns the service of a member for a stack file, with the heap and the JVM flags of zkd. */
const member = (image, name, index) => `
  zk${index + 1}:
    image: ${image}
    environment:
      ZOO_MY_ID: ${index + 1}
      ZOO_SERVERS: ${NAMES.map((host, at) => `server.${at + 1}=${host}:2888:3888;2181`).join(' ')}
      ZOO_4LW_COMMANDS_WHITELIST: srvr
      ZK_SERVER_HEAP: 256
      SERVER_JVMFLAGS: ${SERVER_JVMFLAGS}
      JMXDISABLE: "true"
    networks: { all: { aliases: [${name}] } }
    ports: [{ target: 2181, published: 2181, mode: host }]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==${name}] } }`;

function stackFile(image) {
  const services = NAMES.map((name, index) => member(image, name, index)).join('');
  return `version: "3.8"\nservices:${services}\nnetworks: { all: { attachable: true } }\n`;
}

const upCommand = (image) => `zkd cluster up zk --swarm --yes --client-port 2181 --image ${image}`;

/**
 * Starts a swarm, and calls `work` with a function that runs a command on a host (with a timeout of two minutes), and
 * with the hosts.
 */
async function onSwarm(image, work) {
  const hosts = await loadSwarmHosts(NAMES);
  async function run(command, host = 'host1') {
    const { exitCode, all } = await hosts.run(host, shellLine('timeout', '120', 'bash', '-c', command));
    if (exitCode !== 0) throw new Error(`${command} ended with ${exitCode}\n${all}`);
    return all;
  }
  try {
    await hosts.boot();
    for (const host of NAMES) await hosts.load(host, image);
    await run('docker swarm init --advertise-addr 10.0.0.1');
    const token = await run('docker swarm join-token --quiet manager');
    for (const host of NAMES.slice(1)) await run(`docker swarm join --token ${token} 10.0.0.1:2377`, host);
    return await work(run, hosts);
  } finally {
    await hosts.destroy();
  }
}

async function createAndChange(image, run) {
  async function timeOf(command) {
    const startedAt = performance.now();
    await run(command);
    return performance.now() - startedAt;
  }
  await run(`printf %s ${shellLine(stackFile(image))} >zk.yaml`);
  const deployed = await timeOf(
    `docker stack deploy --resolve-image never -c zk.yaml s && ${node('swarm/await-quorum.js', ...NAMES)}`,
  );
  // "stack rm" leaves the network if a task still uses it.
  await run('docker stack rm s; while docker network ls | grep -q s_all; do docker network rm s_all; sleep 0.5; done');
  const created = await timeOf(upCommand(image));
  const changed = await timeOf('zkd cluster up zk --heap 200m');
  await run('zkd cluster down zk --volumes');
  return [deployed, created, CHANGE_GOAL_MS, changed];
}

/** Returns the longest pauses of zkd's client, kazoo and Curator when the leader's host loses power. */
async function loseLeader(image, run, hosts) {
  await run(upCommand(image));
  const lost = NAMES[JSON.parse(await run('zkd cluster status zk --json')).cluster.leader - 1];
  const other = NAMES.find((name) => name !== lost);
  const curator = ['-cp', `${SETUP_CACHE}/curator/*`, pathOf('../support/clients/curator/Writer.java')];
  const writers = [
    node('swarm/writer.js', CONNECT),
    shellLine(...findKazoo().command('writer.py'), CONNECT),
    shellLine('java', '-Xmx128m', ...curator, CONNECT, 'no-tracker', '/curator'),
  ];
  const writing = Promise.all(
    writers.map((writer) => run(`sleep 60 | timeout 60 ${writer} 2>&1 | ${node('swarm/longest-pause.js')}`, other)),
  );
  const [pauses] = await Promise.all([writing, run('sleep 15').then(() => hosts.cutPower(lost))]);
  return pauses.map(Number);
}

export const swarmBenches = ({ rounds, image }) => ({
  swarm: () =>
    onSwarm(image, (run) =>
      compareSeveral({
        comparisons: [
          { name: 'cluster up --swarm', baseline: 'docker stack deploy, tuned as zkd does', goal: 1.2 },
          { name: 'a changed heap, three hosts', baseline: 'its goal', goal: 1 },
        ],
        rounds: rounds(3),
        measure: () => createAndChange(image, run),
      }),
    ),
  async 'lost-host'() {
    const [own, kazoo, curator] = await onSwarm(image, (run, hosts) => loseLeader(image, run, hosts));
    const name = "pause of a writer, the leader's host lost";
    const others = await compareSeveral({
      comparisons: ['kazoo', 'Curator'].map((baseline) => ({ name, baseline })),
      rounds: 1,
      isWarm: true,
      measure: () => [kazoo, own, curator, own],
    });
    return [...(await against(name, PAUSE_GOAL_MS, 1, () => own)), ...others];
  },
});
