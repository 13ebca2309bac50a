import { describe, expect, it } from 'vitest';
import { copyNameOf, seriesOf } from '../../../../src/operations/backup/external/names.js';
import { backupNamesOf } from '../../../../src/cli/target/backup-names.js';
import type { AddressTarget } from '../../../../src/cli/target/target.js';
import { parseClusterName } from '../../../../src/cluster/model/names.js';

function seriesOnKubernetes(context: string, namespace: string, name: string): string {
  const route = { kind: 'kube', text: '', workload: { context, namespace, name, pods: [] } };
  return seriesOf(backupNamesOf({ kind: 'addresses', route } as unknown as AddressTarget));
}

describe('the names of the backups of a ZooKeeper on Kubernetes', () => {
  it('differ by context, namespace and name', () => {
    const all = [
      seriesOnKubernetes('eu', 'prod-a', 'zk'),
      seriesOnKubernetes('us', 'prod-a', 'zk'),
      seriesOnKubernetes('eu', 'prod', 'a-zk'),
    ];
    expect(new Set(all).size).toBe(3);
  });

  it('are never those of a managed ensemble', () => {
    expect(() => parseClusterName(seriesOnKubernetes('eu', 'prod', 'zk'))).toThrow();
  });
});

describe('the default name of a restored copy', () => {
  it.each(['[::1]:2181', '../..', `${'a'.repeat(26)}.example.com:2181`])('is valid for %s', (label) => {
    expect(parseClusterName(copyNameOf(label))).toMatch(/-copy$/);
  });
});
