import { describe, expect, it } from 'vitest';
import type { ContainerDetails } from '../../../../../src/engine/index.js';
import { buildSchedule, selectExcess } from '../../../../../src/services/compose/replicas/schedule.js';
import type { ServiceState } from '../../../../../src/services/compose/replicas/state.js';

/** Builds a state from words such as `1:old:exited:marked`. The id of a container is its number. */
function stateOf(text: string): ServiceState {
  const rows = text.split(' ').map((word, index) => {
    const [id = '', ...traits] = word.split(':');
    const container = {
      id,
      labels: { 'com.docker.compose.container-number': id },
      state: traits.find((trait) => ['exited', 'created'].includes(trait)) ?? 'running',
      health: traits.includes('unhealthy') ? 'unhealthy' : null,
      createdAt: new Date(index * 1000).toISOString(),
      networks: [],
      networkMode: 'none',
      exitCode: null,
    } as unknown as ContainerDetails;
    return { container, traits };
  });
  const select = (trait: string) => rows.flatMap(({ container, traits }) => (traits.includes(trait) ? container : []));
  return {
    containers: rows.map(({ container }) => container),
    outdated: select('old'),
    outdatedReason: undefined,
    imageId: undefined,
    marks: new Set(select('marked').map(({ id }) => `replaced-${id}`)),
  };
}

function summarize(replicas: number, text: string, hasStartHooks = false): Record<string, string> {
  const { addedCount, runningNext, ...lists } = buildSchedule({ replicas, hasStartHooks }, stateOf(text));
  const entries = Object.entries({ ...lists, runningNext: runningNext ? [runningNext] : [] })
    .filter(([, containers]) => containers.length > 0)
    .map(([stage, containers]) => [stage, containers.map(({ id }) => id).join(' ')] as const);
  return { ...Object.fromEntries(entries), ...(addedCount === 0 ? {} : { added: String(addedCount) }) };
}

describe('the schedule of a compose service', () => {
  it.each([
    ['is empty if nothing has changed', 2, '1 2', {}],
    ['replaces a broken replica first', 2, '1:old 2:old:unhealthy', { replaced: '2 1' }],
    [
      'removes a stopped old replica, which compose would start',
      2,
      '1:old 2:old:exited',
      { discarded: '2', replaced: '1', added: '1' },
    ],
    ['scales down only after the replacement', 1, '1:old 2:old', { replaced: '1', surplus: '2' }],
    ['scales away the replica that is unhealthy', 1, '1:unhealthy 2', { surplus: '1' }],
    ['drops a new container that never started', 1, '1:old 2:created', { discarded: '2', replaced: '1' }],
    ['resumes with a new container that runs', 1, '1:old:marked 2', { replaced: '1', runningNext: '2' }],
    ['finishes a killed rollback', 1, '1:old 2:marked', { discarded: '2', replaced: '1' }],
    ['watches the replicas of an earlier run', 2, '2:old 3', { accepted: '3', replaced: '2' }],
    ['restores a drained replica that the file needs again', 2, '1 2:marked', { restored: '2', started: '2' }],
    [
      'starts the old replica before it removes the new one',
      1,
      '1:exited:marked 2:old',
      { restored: '1', started: '1', surplus: '2' },
    ],
  ])('%s', (_, replicas, containers, expected) => {
    expect(summarize(replicas, containers)).toEqual(expected);
  });

  it('starts over if the hooks of the new container may not have run', () => {
    expect(summarize(1, '1:old 2', true)).toEqual({ discarded: '2', replaced: '1' });
    expect(summarize(1, '1:old:marked 2', true)).toEqual({ replaced: '1', runningNext: '2' });
  });
});

describe('a recreation after a killed compose', () => {
  it('removes the container whose volumes have been passed on, and no other', () => {
    const state = stateOf('1:old 1:created 2:old');
    expect(selectExcess(2, state)).toEqual([state.containers[0]]);
  });
});
