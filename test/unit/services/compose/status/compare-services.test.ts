import { describe, expect, it } from 'vitest';
import type { ContainerDetails } from '../../../../../src/engine/index.js';
import type { ProjectService } from '../../../../../src/services/compose/project/index.js';
import { compareService } from '../../../../../src/services/compose/status/compare-services.js';

const SERVICE = { name: 'db', replicas: 1, hash: 'h', registeredNames: [], mounts: [], networks: [] };
const CONTAINER = {
  name: 'db-1',
  labels: { 'com.docker.compose.config-hash': 'h' },
  volumes: {},
  state: 'running',
  health: null,
  restartPolicy: 'no',
};
const STOPPED = { state: 'exited', exitCode: 0 } as const;

describe('a service of a compose project', () => {
  it.each<[string, Partial<ProjectService>, Partial<ContainerDetails>, string[]]>([
    ['matches its file while it runs', {}, {}, []],
    ['matches its file after it has completed', {}, STOPPED, []],
    ['matches its file after a run under its lock', { lock: '/l', registeredNames: ['db'] }, STOPPED, []],
    ['differs if a replica is stopped', { registeredNames: ['db'] }, STOPPED, ['db: db-1 is stopped']],
    ['differs if it should have restarted', {}, { ...STOPPED, restartPolicy: 'always' }, ['db: db-1 is stopped']],
    ['differs after a failure', { lock: '/l' }, { ...STOPPED, exitCode: 3 }, ['db: db-1 has exited with 3']],
    ['differs if it has never started', {}, { state: 'created' }, ['db: db-1 has never started']],
    ['differs in a crash loop', {}, { state: 'restarting' }, ['db: db-1 is restarting']],
    ['differs if it is unhealthy', {}, { health: 'unhealthy' }, ['db: db-1 is unhealthy']],
    ['differs if it is scaled', { replicas: 0 }, {}, ['db: the number of containers is 1, not 0']],
  ])('%s', (_title, service, container, expected) => {
    const containers = new Map([['db', [{ ...CONTAINER, ...container } as ContainerDetails]]]);
    const differences = compareService({ ...SERVICE, ...service } as ProjectService, {
      containers,
      imageIds: new Map(),
    });
    expect(differences.map(({ message }) => message)).toEqual(expected);
  });
});
