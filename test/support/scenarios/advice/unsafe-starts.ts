/** The incidents in which simply starting the stopped servers would lose data, or would fail. */
import { expect } from 'vitest';
import { docker, run } from '../../scenario.js';
import { containersOf, waitForLeader } from '../ledger/servers.js';
import { changeFiles, type Incident } from './incidents.js';

export const UNSAFE_STARTS: readonly Incident[] = [
  {
    title: 'two emptied members that have only the sessions of the doctor',
    size: 3,
    cause: /the most complete copy .*zk1$|would lose .*zk1 still has/,
    async strike(_, { services, connect }) {
      const emptied = services.slice(1);
      await docker('stop', ...containersOf(services));
      for (const service of emptied) await changeFiles(service, 'rm -r /data/version-2 /datalog/version-2');
      await docker('start', ...containersOf(emptied));
      await waitForLeader(emptied);
      await run(['doctor', '--connect', connect]);
      await docker('stop', ...containersOf(emptied));
    },
  },
  {
    title: 'a stopped server whose network was removed',
    size: 1,
    cause: /the engine has refused its last start: .*network/,
    async strike({ container }, { name }) {
      await docker('stop', container);
      await docker('network', 'rm', name);
      await expect(docker('start', container)).rejects.toThrow();
    },
  },
];
