import { describe, expect, it } from 'vitest';
import { memberContainerSpec } from '../../../../src/cluster/member/container-spec.js';
import { memberLabels, volumeLabels } from '../../../../src/cluster/model/record.js';
import type { ExplicitSettings } from '../../../../src/cluster/model/settings.js';
import type { ContainerSpec } from '../../../../src/engine/index.js';
import { IMAGE_ID, sampleMembers, sampleRecord } from '../../../support/worlds/sample-ensemble.js';

const MEBIBYTE = 1024 ** 2;

function specOf(overrides: ExplicitSettings, index = 0): ContainerSpec {
  const record = sampleRecord(overrides);
  const members = sampleMembers(record);
  const member = members[index];
  if (!member) throw new Error('no such member');
  return memberContainerSpec(member, members, record, 'zkd-zk');
}

describe('the container of a member', () => {
  it('is locked down by default, pins its image, and mounts three labelled volumes', () => {
    const record = sampleRecord();
    const members = sampleMembers(record);
    const [, member] = members;
    if (!member) throw new Error('no member');
    expect(memberContainerSpec(member, members, record, 'zkd-zk')).toEqual({
      name: 'zkd-zk-2',
      hostname: 'zkd-zk-2',
      image: IMAGE_ID,
      user: '1000:1000',
      env: {
        ZOO_MY_ID: '2',
        ZOO_SERVERS:
          'server.1=zkd-zk-1:2888:3888:participant;zkd-zk-1:2181 server.2=zkd-zk-2:2888:3888:participant;zkd-zk-2:2182 server.3=zkd-zk-3:2888:3888:participant;zkd-zk-3:2183',
        ZK_SERVER_HEAP: '256',
        SERVER_JVMFLAGS:
          '-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5 -Xms64m -XX:MetaspaceSize=64m -Djava.security.properties=/conf/java.security -XX:+ExitOnOutOfMemoryError -XX:-HeapDumpOnOutOfMemoryError',
        JMXDISABLE: 'true',
        HOSTALIASES: '/conf/zkd-host-aliases',
      },
      labels: memberLabels(record, member),
      network: 'zkd-zk',
      networkAliases: ['zkd-zk-2'],
      dnsOptions: ['ndots:0'],
      ports: [{ containerPort: 2182, hostAddress: '127.0.0.1', hostPort: 2182 }],
      mounts: [
        { volume: 'zkd-zk-2-conf', target: '/conf', labels: volumeLabels(record, member, 'conf'), noCopy: true },
        { volume: 'zkd-zk-2-data', target: '/data', labels: volumeLabels(record, member, 'data'), noCopy: false },
        {
          volume: 'zkd-zk-2-datalog',
          target: '/datalog',
          labels: volumeLabels(record, member, 'datalog'),
          noCopy: false,
        },
      ],
      tmpfs: { '/logs': 'mode=1777,size=64m' },
      restart: 'no',
      deferredRestart: 'unless-stopped',
      memoryBytes: 512 * MEBIBYTE,
      pidsLimit: 1024,
      dropAllCapabilities: true,
      noNewPrivileges: true,
      logRotation: { maxSizeBytes: 10 * MEBIBYTE, maxFiles: 3 },
    });
  });

  it.each([64, 1024, 1025, 8192])('keeps zkServer.sh from starting JMX with a heap of %d MB', (heapMib) => {
    expect(specOf({ heapBytes: heapMib * MEBIBYTE }).env).toMatchObject({ JMXDISABLE: 'true' });
  });

  it('has no restart policy until its configuration is verified', () => {
    expect(specOf({ restart: 'unless-stopped' }).restart).toBe('no');
    expect(specOf({ restart: 'no' }).restart).toBe('no');
  });

  it('has the requested limits, and by default a memory limit above the heap', () => {
    expect(specOf({ heapBytes: 1024 * MEBIBYTE }).memoryBytes).toBe(1280 * MEBIBYTE);
    expect(specOf({ memoryBytes: 700 * MEBIBYTE, cpus: 1.5 })).toMatchObject({
      memoryBytes: 700 * MEBIBYTE,
      cpus: 1.5,
    });
    expect('cpus' in specOf({})).toBe(false);
  });

  it('can still read its earlier snapshots after digests were disabled', () => {
    const { env } = specOf({ set: { 'digest.enabled': 'false' } });
    expect(env?.['SERVER_JVMFLAGS']).toContain('-Dzookeeper.serializeLastProcessedZxid.enabled=false');
  });

  it.each(['-XX:+HeapDumpOnOutOfMemoryError', '-XX:HeapDumpPath=/data'])(
    'writes a heap dump with %s',
    (javaOptions) => {
      const options = `-XX:+HeapDumpOnOutOfMemoryError ${specOf({ javaOptions }).env?.['SERVER_JVMFLAGS']}`;
      expect(options.match(/[+-]HeapDumpOnOutOfMemoryError/g)?.at(-1)).toBe('+HeapDumpOnOutOfMemoryError');
    },
  );

  it('is tuned for a fast start only up to a heap of 1g', () => {
    const quick = { SERVER_JVMFLAGS: expect.stringContaining('-XX:+UseSerialGC') as string };
    expect(specOf({ heapBytes: 1024 * MEBIBYTE }).env).toMatchObject(quick);
    expect(specOf({ heapBytes: 1025 * MEBIBYTE }).env).toMatchObject({ ZK_SERVER_HEAP: '1025' });
    expect(specOf({ heapBytes: 1025 * MEBIBYTE }).env).not.toMatchObject(quick);
  });

  it('keeps its data in anonymous volumes if it is ephemeral', () => {
    const { mounts = [] } = specOf({ ephemeral: true });
    expect(mounts.map(({ target }) => target)).toEqual(['/conf', '/data', '/datalog']);
    expect(mounts.some((mount) => 'volume' in mount)).toBe(false);
  });

  it('marks an observer in its server line and its label', () => {
    const spec = specOf({ observers: 1 }, 3);
    expect(spec.labels).toMatchObject({ 'zkd.member': '4', 'zkd.role': 'observer' });
    expect(spec.env?.['ZOO_SERVERS']).toContain('server.4=zkd-zk-4:2888:3888:observer;zkd-zk-4:2184');
  });

  it('publishes its port on the bind address', () => {
    expect(specOf({ bind: '0.0.0.0' }).ports).toEqual([
      { containerPort: 2181, hostAddress: '0.0.0.0', hostPort: 2181 },
    ]);
  });

  it('holds no secret', () => {
    expect(JSON.stringify(specOf({}))).not.toMatch(/super|digest|password/i);
  });
});
