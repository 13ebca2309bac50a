/** The checks on pods from a real Kubernetes. On running pods: test/soak/kubernetes-doctor.test.ts. */
import { describe, expect, it } from 'vitest';
import type { ServerFacts } from '../../../../src/operations/doctor/server-facts.js';
import type {
  Container,
  ContainerStatus,
  KubeEvent,
  Pod,
  StatefulSet,
} from '../../../../src/servers/kubernetes/objects.js';
import { toPodRuntime, type PodReport } from '../../../../src/servers/kubernetes/pod-runtime.js';
import { findHeap, findMemoryLimit } from '../../../../src/servers/kubernetes/pod-spec.js';
import { Unavailable } from '../../../../src/servers/access/index.js';
import { analyzeLog } from '../../../../src/servers/server-log/index.js';
import {
  diagnose,
  DISK,
  DOWN,
  factsWith,
  HEALTHY,
  inside,
  MB,
  metricsWith,
  settings,
} from '../../../support/doctor-facts.js';
import { readCapturedPod } from '../../../support/pods/captured.js';

const SERVER = { name: 'zk-zookeeper-0', container: 'zookeeper', port: 2181, dnsName: undefined };
const WORKLOAD = { context: 'eu-1', namespace: 'prod', name: 'zk-zookeeper', pods: [SERVER] };
const KUBECTL = 'kubectl --context=eu-1 --namespace=prod';
const SERVING = {
  ...HEALTHY,
  disks: [{ ...DISK, folder: '/bitnami/zookeeper/data', mountPoint: '/bitnami/zookeeper' }],
};
const healthy = readCapturedPod('healthy');
const secondsAgo = (seconds: number): string => new Date(Date.parse(healthy.capturedAt) - 1000 * seconds).toISOString();

/** Returns each check as "status: message → fixes". */
function check(name: string, server: ServerFacts, changes: Partial<PodReport> = {}): Record<string, string> {
  const captured = readCapturedPod(name);
  const runtime = toPodRuntime(SERVER, WORKLOAD, { ...captured, ...changes });
  const servers = [{ ...server, runsIn: 'pod' as const, runtime }];
  const checks = diagnose(factsWith({}, { servers, nowMs: Date.parse(captured.capturedAt) }));
  return Object.fromEntries(
    checks.map(({ id, status, message, cures }) => [id, [`${status}: ${message}`, ...cures].join(' → ')]),
  );
}

function withStatus(pod: Pod, changes: Partial<ContainerStatus>): Pod {
  const containerStatuses = pod.status?.containerStatuses?.map((status) => ({ ...status, ...changes }));
  return { ...pod, status: { ...pod.status, containerStatuses } };
}

const killedAt = (finishedAt: string): Pod =>
  withStatus(healthy.pod, {
    restartCount: 7,
    lastState: { terminated: { exitCode: 137, reason: 'OOMKilled', finishedAt } },
  });

describe('a pod whose node Kubernetes cannot reach', () => {
  const unavailable = { log: new Unavailable('no route to host', { machine: { kind: 'node', name: 'node-1' } }) };

  it('fails although it is still marked as ready, and gets no command that needs the node', () => {
    const checks = check('healthy', { ...DOWN, unavailable });
    expect(checks['pods']).toMatch(/^fail: .*cannot reach its node node-1/);
    expect(checks['quorum']).not.toContain(`${KUBECTL} logs`);
  });

  it('still fails once it is being deleted, which that node cannot confirm', () => {
    const pod = { ...healthy.pod, metadata: { ...healthy.pod.metadata, deletionTimestamp: secondsAgo(60) } };
    expect(check('healthy', { ...DOWN, unavailable }, { pod })['pods']).toMatch(/^fail: .*node/);
  });

  it('passes if its server responds', () => {
    expect(check('healthy', { ...SERVING, unavailable })['pods']).toMatch(/^pass/);
  });
});

describe('a pod that does not run its server', () => {
  it.each([
    [
      'bad-setting',
      `crash loop (3 restarts): it exited with code 2 → ${KUBECTL} logs zk-zookeeper-0 --container=zookeeper`,
    ],
    ['out-of-memory', 'ran out of memory (OOMKilled)'],
    ['unschedulable', 'no node can run it (0/1 nodes are available: 1 Insufficient memory'],
    ['missing-image', 'cannot get its image (Container image "docker.io/zkd/zookeeper:none" is not present'],
  ])('fails with its cause: %s', (name, cause) => {
    const checks = check(name, DOWN);
    expect(checks['pods']).toMatch(/^fail/);
    expect(checks['pods']).toContain(cause);
    expect(checks['quorum']).toContain(cause);
    expect(Object.values(checks).join()).not.toMatch(/docker (?:logs|run)|engine|--memory|--volume/);
  });

  it('has the cause of its crash loop from the log', () => {
    const log = analyzeLog([{ line: 'Caused by: java.lang.IllegalArgumentException: myid file is missing' }], {
      state: 'stopped',
    });
    expect(check('bad-setting', { ...DOWN, log })['pods']).toMatch(/crash loop.*its log shows that .*myid/);
  });

  it('has its heap and limit from the specification', () => {
    expect(check('bad-setting', DOWN)['memory']).toMatch(
      /^warn: .*heap of 1024 MB .* 384 MB.*limits\.memory to 1536Mi/,
    );
    expect(check('out-of-memory', DOWN)['memory']).toMatch(/^fail: .*OOMKilled.* 24 MB/);
  });

  it('is missing for the reason that its StatefulSet reports', () => {
    const message = 'create Pod zk-zookeeper-0 in StatefulSet zk-zookeeper failed error: exceeded quota';
    const warnings = [{ reason: 'FailedCreate', message, involvedObject: { kind: 'StatefulSet' } }];
    const checks = check('healthy', DOWN, { pod: undefined, warnings });
    expect(checks['pods']).toMatch(/^fail: its pod does not exist .*exceeded quota/);
    expect(checks['persistence']).toMatch(/^unknown/);
  });

  it('is starting, unless an event shows what blocks it', () => {
    const pod = withStatus(healthy.pod, { state: { waiting: { reason: 'ContainerCreating' } } });
    const eventOf = (uid: string | undefined): KubeEvent[] => [
      { reason: 'FailedMount', message: 'secret "tls" not found', involvedObject: { kind: 'Pod', uid } },
    ];
    expect(check('healthy', DOWN, { pod, warnings: eventOf('earlier') })['pods']).toMatch(/^warn: its pod is starting/);
    expect(check('healthy', DOWN, { pod, warnings: eventOf(pod.metadata.uid) })['pods']).toMatch(
      /^fail: .*"tls" not found/,
    );
  });
});

describe('a pod of a StatefulSet', () => {
  const LAST = { ...SERVER, name: 'zk-zookeeper-1' };
  const crashing = readCapturedPod('bad-setting').pod;
  const renamed = (pod: Pod): Pod => ({ ...pod, metadata: { ...pod.metadata, name: LAST.name } });
  const setOf = (podManagementPolicy: string, updateRevision?: string): StatefulSet => ({
    kind: 'StatefulSet',
    metadata: { name: 'zk-zookeeper' },
    spec: { replicas: 2, podManagementPolicy, template: healthy.pod },
    status: { updateRevision },
  });
  const stateOf = (pod: Pod | undefined, set: StatefulSet, first: Pod) =>
    toPodRuntime(LAST, WORKLOAD, { pod, warnings: [], replicas: { set, pods: [first] } }).pod;

  it.each([
    ['OrderedReady', crashing, 'held-back'],
    ['OrderedReady', healthy.pod, 'missing'],
    ['Parallel', crashing, 'missing'],
  ])('is held back only by an earlier pod that is not ready: %s, %#', (policy, first, kind) => {
    expect(stateOf(undefined, setOf(policy), first)?.obstacle?.kind).toBe(kind);
  });

  it('is to be deleted if it is stuck with an earlier template', () => {
    const { metadata, ...stuck } = renamed(readCapturedPod('missing-image').pod);
    const pod = { ...stuck, metadata: { ...metadata, labels: { 'controller-revision-hash': 'bad' } } };
    const lastFixOf = (revision: string): string =>
      String(stateOf(pod, setOf('OrderedReady', revision), healthy.pod)?.obstacle?.fixes.at(-1));
    expect(lastFixOf('corrected')).toMatch(/^The pod has an earlier template.* delete pod zk-zookeeper-1$/);
    expect(lastFixOf('bad')).toMatch(/^If you change the template/);
  });

  it('is not deleted after a repair if Kubernetes would not create it again', () => {
    const lastStepOf = (first: Pod): string =>
      String(stateOf(renamed(crashing), setOf('OrderedReady'), first)?.suggestRepair('true').at(-1));
    expect(lastStepOf(healthy.pod)).toMatch(/delete pod zk-zookeeper-1-files zk-zookeeper-1$/);
    expect(lastStepOf(crashing)).toMatch(/delete pod zk-zookeeper-1-files$/);
  });
});

describe('a pod that runs its server', () => {
  it('passes despite an old warning and a single failed probe', () => {
    expect(check('healthy', SERVING)).toMatchObject({
      pods: expect.stringMatching(/^pass/) as string,
      persistence: 'pass: the data outlives the pod',
    });
  });

  it('warns of a series of failed probes', () => {
    expect(check('failing-probe', SERVING)['pods']).toMatch(/^warn: its pod is not ready, .*readiness.*liveness/);
    const warnings = healthy.warnings.map((event) => ({ ...event, count: 5 }));
    expect(check('healthy', SERVING, { warnings })['pods']).toMatch(/^warn: its liveness probe failed/);
  });

  it('warns of a recent restart, but not of an old one', () => {
    const server = { ...SERVING, ...settings({ heap: '128m' }) };
    const statusesAfter = (seconds: number): string => {
      const { pods, memory } = check('healthy', server, { pod: killedAt(secondsAgo(seconds)) });
      return `${pods?.slice(0, 4)} ${memory?.slice(0, 4)}`;
    };
    expect([statusesAfter(60), statusesAfter(3000)]).toEqual(['warn warn', 'pass pass']);
  });

  it('loses only the check of its probes without the permission for events', () => {
    const warnings = new Unavailable('requires the Kubernetes permission "list events"');
    expect(check('healthy', SERVING, { warnings })['pods']).toMatch(/^unknown: the pod is ready.*"list events"/);
    expect(check('bad-setting', DOWN, { warnings })['pods']).toMatch(/^fail: .*crash loop/);
  });

  it('checks connections and ephemeral znodes without "cons" and "dump"', () => {
    const server = { ...SERVING, connections: undefined, ...inside({ 'client addresses': '0900000A '.repeat(60) }) };
    expect(check('healthy', server)['connections']).toMatch(/^fail: 10\.0\.0\.9 has 60 of 60/);
    const statusWith = (metrics: object): string | undefined => {
      const facts = factsWith(metricsWith(metrics), { ephemeralBytes: undefined, tree: undefined });
      return diagnose(facts).find(({ id }) => id === 'ephemerals')?.status;
    };
    expect(statusWith({ ephemerals_count: 9, approximate_data_size: 9000 })).toBe('pass');
    expect(statusWith({ ephemerals_count: 9, approximate_data_size: MB })).toBe('unknown');
  });
});

describe('the data of a pod', () => {
  const volumes = [
    { name: 'data', emptyDir: {} },
    { name: 'empty-dir', emptyDir: {} },
  ];
  const pod = { ...healthy.pod, spec: { ...healthy.pod.spec, volumes } };

  it('is at risk on an emptyDir, even if the server is down', () => {
    for (const server of [SERVING, DOWN])
      expect(check('healthy', server, { pod })['persistence']).toMatch(
        /^warn: .*\/bitnami\/zookeeper\S* is on an emptyDir/,
      );
  });

  it('is at risk in a folder next to the volume', () => {
    const disks = [{ ...DISK, folder: '/bitnami/zookeeper2', mountPoint: '/' }];
    expect(check('healthy', { ...SERVING, disks })['persistence']).toMatch(/^warn: .* is on no volume/);
  });

  it('is not called safe while its folder is unknown', () => {
    expect(check('bad-setting', DOWN)['persistence']).toMatch(/^unknown/);
  });
});

describe('the specification of a pod', () => {
  const withVariables = (variables: Record<string, string>): Container => ({
    name: 'zookeeper',
    env: Object.entries(variables).map(([name, value]) => ({ name, value })),
  });

  it.each([
    [{ ZOO_HEAP_SIZE: '1024' }, '1024m'],
    [{ ZOO_HEAP_SIZE: '1024', JVMFLAGS: '-Xmx1g -Xms1g -Xmx2G' }, '2G'],
    [{ OTHER: '-Xmx1g' }, undefined],
  ])('has the heap of %j', (variables, heap) => {
    expect(findHeap(withVariables(variables))).toBe(heap);
  });

  it.each([
    ['384Mi', 384 * MB],
    ['1G', 1e9],
    ['129e6', 129e6],
    ['1288490188800m', 1_288_490_189],
  ])('has the memory limit %s', (memory, bytes) => {
    expect(findMemoryLimit({ name: 'zookeeper', resources: { limits: { memory } } })).toBe(bytes);
  });
});
