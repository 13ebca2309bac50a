/** How --kube and --exec-via combine with the other ways to select a ZooKeeper. */
import { describe, expect, it } from 'vitest';
import { renderSuggestion } from '../../src/cli/output/suggestion.js';
import { cmd } from '../../src/runtime/text/suggestion.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { createFakeKubectl, statefulSet } from '../fakes/fake-kubectl.js';
import { createRemoteWorld } from '../support/worlds/remote-world.js';

useFakeHostPorts();

async function run(id: string, line: string, variables: Record<string, string> = {}) {
  const world = await createRemoteWorld();
  const { env } = await createFakeKubectl({ 'statefulsets.apps zk': statefulSet('zk') });
  return world.run(id, line, { env: { ...env, ...variables } });
}

describe('--kube', () => {
  it('overrides the variables, and its summary names the context', async () => {
    const { stdout, stderr, sessions } = await run('znode:create', '/new --kube prod/zk', { ZKD_CONNECT: 'other:1/x' });
    expect(sessions).toMatchObject([{ servers: [{ host: 'zk-0', port: 2181 }, {}, {}], chroot: undefined }]);
    expect(stdout + stderr).toContain('prod/zk in context "eu-1"');
  });

  it('selects the second side as --to-kube', async () => {
    const { sessions } = await run('znode:diff', '/ / --connect zk1 --to-kube prod/zk --to-chroot /app');
    expect(sessions.map(({ servers, chroot }) => `${servers[0]?.host} ${chroot}`).sort()).toEqual([
      'zk-0 /app',
      'zk1 undefined',
    ]);
  });

  it.each([
    ['znode:ls', '/ --kube prod/zk --connect zk1'],
    ['znode:ls', '/ --kube prod/zk --cluster zk'],
    ['cluster:status', 'zk --kube prod/zk'],
    ['znode:ls', '/ --kube prod/zk --via ssh://bastion'],
    ['znode:ls', '/ --kube prod/zk --exec-via %h'],
    ['znode:ls', '/ --kube prod/zk --super-user'],
    ['znode:ls', '/ --kube prod/zk/0'],
    ['znode:ls', '/ --kube=prod/--all'],
    ['znode:ls', '/ --kube prod/zk --kube-context='],
    ['znode:ls', '/ --kube prod/zk --kube-port 70000'],
    ['znode:ls', '/ --kube-context eu-1'],
    ['znode:ls', '/ --connect zk1 --chroot /app'],
    ['znode:diff', '/ / --to-kube-context eu-1'],
    ['lb:up', 'web --publish 8080 --kube prod/zk'],
    ['znode:ls', '/ --exec-via %h'],
    ['znode:ls', '/ --connect zk1,zk2 --exec-via ssh'],
    ['znode:ls', '/ --connect zk1;reboot --exec-via %h'],
  ])('or --exec-via is rejected in %s %s', async (id, line) => {
    expect(await run(id, line)).toMatchObject({ exitCode: 2, mutations: [] });
  });
});

describe('a suggestion for a ZooKeeper on Kubernetes', () => {
  const target = {
    topic: 'znode',
    explicit: { kube: 'prod/zk', chroot: '/app' },
    implied: { connect: 'other:1', cluster: 'local' },
    defaults: { 'kube-context': 'eu-1' },
  };

  it.each([
    [cmd`zkd znode ls /`, 'zkd znode ls / --kube prod/zk --chroot /app'],
    [cmd`zkd znode rm /a`, 'zkd znode rm /a --kube prod/zk --kube-context eu-1 --chroot /app'],
    [cmd`zkd cluster status`, 'zkd cluster status --kube prod/zk --chroot /app'],
    [cmd`zkd cluster status local`, 'zkd cluster status local'],
    [cmd`zkd cluster restart`, 'zkd cluster restart NAME'],
    [cmd`zkd znode create /app --connect zk-0:2181`, 'zkd znode create /app --kube prod/zk --kube-context eu-1'],
  ])('turns %s into %s', (suggestion, text) => {
    expect(renderSuggestion(suggestion, target)).toEqual([text]);
  });
});
