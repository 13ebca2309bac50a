import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { readBackup } from '../../../src/operations/data/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { createTargetWorld } from '../../support/worlds/target-world.js';

useFakeHostPorts();
useQuickTime();

describe('the arguments of cluster backup', () => {
  it.each([
    ['zk new.tgz', 'new.tgz'],
    ['zk -o new.tgz', 'new.tgz'],
    ['zk nightly', 'nightly'],
    ['staging --cluster zk', 'staging'],
    ['zk --cluster zk --output new', 'new'],
  ])('"%s" save zk in %s, whatever the variables select', async (words, file) => {
    const { contact, zooKeeper } = await createTargetWorld();
    zooKeeper.commit('zk', 6);
    const { exitCode, stderr } = await contact(
      `ZKD_CLUSTER=staging ZKD_CONNECT=other cluster backup ${words} --no-verify`,
    );
    expect(exitCode, stderr).toBe(0);
    expect((await readBackup(file)).cluster).toBe('zk');
  });

  it.each([
    ['zk', /\/zk-\d{8}T\d{6}Z\.tar\.gz: would be written \(on ensemble "zk"\)/],
    ['./zk', /^\.\/zk: would be written \(on ensemble "staging"\)/],
  ])('"%s" alone is the name or the file', async (word, summary) => {
    const { contact, zooKeeper } = await createTargetWorld();
    for (const name of ['zk', 'staging']) zooKeeper.commit(name, 6);
    const { stdout, stderr } = await contact(`ZKD_CLUSTER=staging cluster backup ${word} --dry-run`);
    expect(stdout, stderr).toMatch(summary);
  });

  it('name a remote', async () => {
    const { contact } = await createTargetWorld();
    expect((await contact('ZKD_CLUSTER=zk cluster backup prod')).probed).toEqual(['prod']);
  });

  it('exit with 3 for an unknown name, and suggest the file', async () => {
    const { contact } = await createTargetWorld();
    const { exitCode, stderr } = await contact('ZKD_CLUSTER=zk cluster backup nightly');
    expect([exitCode, existsSync('nightly')]).toEqual([3, false]);
    expect(stderr).toContain('zkd cluster backup ./nightly\n');
  });

  it.each([
    ['zk a.tgz -o b.tgz', '--output'],
    ['zk -o json', '--json'],
    ['zk --output=', 'FILE is empty'],
    ['a.tgz zk', 'zkd cluster backup zk a.tgz'],
    ['zk a.tgz --cluster staging', 'Two different ensembles'],
    ['zk a.tgz --connect other', '--connect'],
    ['zk -o a.tgz --dir backups', '--dir'],
  ])('"%s" are rejected', async (words, text) => {
    const { contact } = await createTargetWorld();
    const result = await contact(`cluster backup ${words}`);
    expect(result).toMatchObject({ exitCode: 2, mutations: [], stderr: expect.stringContaining(text) as string });
  });
});
