// @module-tag root
import { openEngine } from '../../../src/engine/index.js';
import { IMAGE } from '../../support/scenario.js';
import { describeSwarmContract } from '../../support/contracts/swarm-contract.js';
import { useSwarmHosts } from '../../support/machines/swarm-hosts.js';

const hosts = useSwarmHosts(['host1']);

describeSwarmContract('SwarmEngine', async () => {
  await hosts.run('host1', 'docker swarm init --advertise-addr 10.0.0.1');
  return { engine: await openEngine({ dockerHost: hosts.endpoint('host1') }), image: IMAGE };
});
