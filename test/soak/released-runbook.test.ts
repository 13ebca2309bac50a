/** Released runbooks for hosts and for Kubernetes finish with the current zkd. Samples: test/released. */
import { writeFile } from 'node:fs/promises';
import { beforeAll, describe, it } from 'vitest';
import { releasesWith, type Release } from '../released/releases.js';
import {
  expectSampleLedger,
  readRunbook,
  recreateRestoreSources,
  type RunbookName,
} from '../released/runbook-sample.js';
import { SAMPLE_IMAGE, type Replacements } from '../released/samples.js';
import {
  deployZooKeeper,
  forwardPort,
  startKubernetes,
  type DeployedZooKeeper,
  type KubernetesNode,
} from '../support/machines/kubernetes/index.js';
import { startSshHosts, type SshHosts } from '../support/machines/ssh-hosts.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { damageLogsIn, Ledger, Operator } from '../support/scenarios/outage.js';

const config = ['preAllocSize=64'];

async function createOperator(release: Release, name: RunbookName, words: Replacements, env: Record<string, string>) {
  const operator = new Operator([], env);
  await writeFile(operator.runbook, readRunbook(release, name, operator.folder, words));
  await recreateRestoreSources(release, operator.folder);
  return operator;
}

describe.each(releasesWith('runbooks'))('a runbook of %s for hosts', { tags: ['sshd', 'root'] }, (release) => {
  const ensembles = useEnsembles();
  let site: SshHosts;
  beforeAll(async () => {
    site = await startSshHosts(ensembles, { config });
  });

  function createHostOperator(name: RunbookName): Promise<Operator> {
    const cases = site.hosts.map(({ address, container }) => `${address}) name=${container};;`).join(' ');
    const control = `case %h in ${cases} esac; docker exec --user=zookeeper "$name" zkServer.sh`;
    const words = {
      ...Object.fromEntries(site.hosts.map(({ address }, index) => [`host-${index + 1}.example`, address])),
      // The script has its own options before this one.
      '-F /folder-of-ssh/config': site.execVia.replace(/^ssh (.*) %h$/, '$1'),
    };
    return createOperator(release, name, words, { STOP_COMMAND: `${control} stop`, START_COMMAND: `${control} start` });
  }

  it('rescues the data of the member that it names', async () => {
    const ledger = new Ledger(site.connect.split(','));
    await ledger.write(ledger.addresses.at(-1));
    for (const host of site.hosts.slice(0, 2)) {
      await host.stopServer();
      await docker('exec', host.container, 'sh', '-c', damageLogsIn(site.dataFolder));
    }
    await (await createHostOperator('hosts-rescue')).run();
    await ledger.check();
  });

  it('restores the copy of a server', async () => {
    await (await createHostOperator('hosts-restore')).run();
    await expectSampleLedger(release, site.connect.split(','));
  });
});

describe.each(releasesWith('runbooks'))('a runbook of %s for Kubernetes', { tags: ['kubernetes'] }, (release) => {
  const ensembles = useEnsembles();
  const namespace = 'prod';
  let node: KubernetesNode;
  let zooKeeper: DeployedZooKeeper;
  beforeAll(async () => {
    node = await startKubernetes(ensembles);
    zooKeeper = await deployZooKeeper(node, { namespace, layout: 'bitnami', config });
  }, 600_000);

  const kubectl = (...args: string[]): Promise<string> => node.kubectl(`--namespace=${namespace}`, ...args);
  const forwardAll = () => Promise.all(zooKeeper.pods.map((pod) => forwardPort(node, { namespace, pod }, ensembles)));

  async function createPodOperator(name: RunbookName): Promise<Operator> {
    const uid = await kubectl('get', 'statefulset', zooKeeper.name, '--output=jsonpath={.metadata.uid}');
    return createOperator(release, name, { 'uid-of-the-set': uid, [SAMPLE_IMAGE]: IMAGE }, node.env);
  }

  it('rescues two crashing pods', async () => {
    const ledger = new Ledger(await forwardAll());
    await ledger.write(ledger.addresses.at(-1));
    for (const pod of zooKeeper.pods.slice(0, 2)) {
      await kubectl('exec', pod, '--', 'sh', '-c', `${damageLogsIn(zooKeeper.dataFolder)}; kill 1`).catch(
        () => 'The shell may end with its pod',
      );
      await kubectl('wait', `pod/${pod}`, '--for=condition=Ready=false', '--timeout=100s');
    }
    await (await createPodOperator('kubernetes-rescue')).run();
    ledger.addresses = await forwardAll();
    await ledger.check();
  });

  it('restores a backup', async () => {
    await (await createPodOperator('kubernetes-restore')).run();
    await expectSampleLedger(release, await forwardAll());
  });
});
