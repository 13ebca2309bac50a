import { beforeEach, describe, expect, it } from 'vitest';
import { configureMember } from '../../../../src/cluster/member/configure.js';
import { memberContainerSpec } from '../../../../src/cluster/member/container-spec.js';
import { createSecrets } from '../../../../src/cluster/member/secrets.js';
import { formatZooCfg, serverSettings } from '../../../../src/cluster/member/zoo-cfg.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { failureOf } from '../../../support/failure-of.js';
import { sampleMembers, sampleRecord } from '../../../support/worlds/sample-ensemble.js';

const CREDENTIAL = 'super:secret';
let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
  engine.addImage('zookeeper:3.9', { files: { '/conf/.keep': '', '/data/.keep': '', '/datalog/.keep': '' } });
});

/** Creates the container of member 1, and returns functions to configure and inspect it. */
async function memberOf(size: number) {
  const record = {
    ...sampleRecord({ size }),
    image: { wanted: 'zookeeper:3.9', used: 'zookeeper:3.9', id: 'zookeeper:3.9' },
  };
  const members = sampleMembers(record);
  const [member] = members;
  if (!member) throw new Error('no member');
  const containerId = await engine.createContainer(memberContainerSpec(member, members, record, 'zkd-zk'));
  const { files } = engine.container(containerId);
  return {
    put: (path: string, content: string) => files.put({ path, content, mode: 0o644, uid: 1000, gid: 1000 }),
    read: (path: string) => files.get(path)?.content?.toString(),
    expected: formatZooCfg(serverSettings(record, member, new Map()), members, CREDENTIAL),
    configure: (isNew = false) =>
      configureMember(engine, {
        containerId,
        member,
        members,
        record,
        secrets: {
          credential: async () => CREDENTIAL,
          keys: async () => undefined,
          privateValues: async () => new Map(),
        },
        isNew,
      }),
    writes: () => engine.calls.filter(({ method }) => method === 'writeFiles').length,
  };
}

describe('configuring a member', () => {
  it('writes all files of a new member', async () => {
    const member = await memberOf(3);
    expect(await member.configure(true)).toEqual([]);
    expect(member.read('/conf/zoo.cfg')).toBe(member.expected);
    expect(member.read('/data/myid')).toBe('1\n');
    expect(member.read('/conf/zkd-super')).toBe(`${CREDENTIAL}\n`);
  });

  it('writes nothing if all files exist', async () => {
    const member = await memberOf(3);
    await member.configure(true);
    expect(await member.configure()).toEqual([]);
    expect(member.writes()).toBe(1);
  });

  it.each(['/conf/zoo.cfg', '/data/myid'])('completes a member that is missing %s', async (path) => {
    const member = await memberOf(3);
    await member.configure(true);
    engine.container('zkd-zk-1').files.delete(path);
    expect(await member.configure()).toEqual([]);
    expect(member.read('/conf/zoo.cfg')).toBe(member.expected);
    expect(member.read('/data/myid')).toBe('1\n');
  });

  it('rewrites a member that never ran and has the credential of another zkd process', async () => {
    const member = await memberOf(3);
    await member.configure(true);
    member.put('/conf/zoo.cfg', member.expected.replace(/superDigest=.*/, 'superDigest=super:other'));
    expect(await member.configure()).toEqual([]);
    expect(member.read('/conf/zoo.cfg')).toBe(member.expected);
  });

  it('keeps the configuration of a member that has run, and returns the edited keys', async () => {
    const member = await memberOf(3);
    await member.configure(true);
    const booted = `${member.expected.replace('initLimit=10', 'initLimit=20')}dynamicConfigFile=/conf/zoo.cfg.dynamic.100000000\n`;
    member.put('/conf/zoo.cfg', booted);
    expect(await member.configure()).toEqual(['initLimit']);
    expect(member.read('/conf/zoo.cfg')).toBe(booted);
  });

  it('keeps the configuration of a standalone server, which never records that it has run', async () => {
    const member = await memberOf(1);
    await member.configure(true);
    const edited = member.expected.replace('initLimit=10', 'initLimit=20');
    member.put('/conf/zoo.cfg', edited);
    expect(await member.configure()).toEqual(['initLimit']);
    expect(member.read('/conf/zoo.cfg')).toBe(edited);
  });

  it('rejects the data of another member, and writes nothing', async () => {
    const member = await memberOf(3);
    member.put('/data/myid', '2\n');
    expect(await failureOf(member.configure())).toMatchObject({ code: 'refused', details: { member: 1, myid: '2' } });
    expect(member.writes()).toBe(0);
  });

  it('fails if the written files cannot be read back', async () => {
    const member = await memberOf(3);
    engine.writeFiles = async () => undefined;
    const failure = await failureOf(member.configure(true));
    expect(failure).toMatchObject({ code: 'failure', details: { member: 1 } });
    expect(failure.message).not.toContain('super');
  });
});

describe('the credential of an ensemble', () => {
  const credentialOf = (containers: string[]) =>
    createSecrets(engine, sampleRecord(), {
      keyContainers: () => [],
      credentialContainers: () => containers,
      readPrivateValues: async () => new Map(),
    }).credential;

  it('is read from the first container that has it', async () => {
    const member = await memberOf(3);
    member.put('/conf/zkd-super', 'super:original\n');
    const credential = credentialOf(['zkd-zk-1']);
    expect(await credential()).toBe('super:original');
  });

  it('is created once if there is none, and is unique', async () => {
    const credential = credentialOf([]);
    const [one, again] = await Promise.all([credential(), credential()]);
    expect(one).toMatch(/^super:[\w-]{32}$/);
    expect(again).toBe(one);
    expect(await credentialOf([])()).not.toBe(one);
  });
});
