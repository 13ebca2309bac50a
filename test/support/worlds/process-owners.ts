/** Builds the labels that name other zkd processes as the owners of containers and locks. */
import { OWNER_LABEL } from '../../../src/cluster/model/names.js';
import { describeCurrentProcess } from '../../../src/cluster/observe/process-owner.js';
import type { FakeEngine } from '../../fakes/fake-engine.js';

export async function describeOwners(engine: FakeEngine): Promise<Record<'running' | 'killed' | 'elsewhere', string>> {
  const self = await describeCurrentProcess(engine);
  return {
    running: JSON.stringify({ ...self, pid: process.ppid, startedAt: null }),
    killed: JSON.stringify({ ...self, startedAt: 'before the process that has this id now' }),
    elsewhere: JSON.stringify({ ...self, host: 'other', isEngineHost: false }),
  };
}

/** Gives all temporary containers an owner that has exited. A simulated kill leaves the real owner running. */
export async function abandonTemporaryContainers(engine: FakeEngine): Promise<void> {
  for (const { id } of await engine.listContainers({ [OWNER_LABEL]: true })) {
    const { killed } = await describeOwners(engine);
    Object.assign(engine.container(id).spec.labels ?? {}, { [OWNER_LABEL]: killed });
  }
}
