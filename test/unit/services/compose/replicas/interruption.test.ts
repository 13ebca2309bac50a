import { describe, expect, it } from 'vitest';
import { describeService } from '../../../../../src/services/compose/project/describe-service.js';
import type { ProjectService } from '../../../../../src/services/compose/project/index.js';
import type { ServiceModel } from '../../../../../src/services/compose/project/model.js';
import type { ContainerDetails } from '../../../../../src/engine/index.js';
import { findInterruptionCause } from '../../../../../src/services/compose/replicas/interruption.js';

const serviceOf = (name: string, model: ServiceModel): ProjectService =>
  describeService(name, model, { name: 'shop' }) as ProjectService;

describe('a compose service with a range of ports', () => {
  it.each([
    { ranges: ['81-82'], replicas: 2, running: 2, isInterrupted: true },
    { ranges: ['81-83'], replicas: 2, running: 2, isInterrupted: false },
    { ranges: ['81-83'], replicas: 2, running: 3, isInterrupted: true },
    { ranges: ['81-81'], replicas: 1, running: 1, isInterrupted: true },
    { ranges: ['81-85', '81-85'], replicas: 2, running: 2, isInterrupted: true },
    { ranges: ['81-89', '91-92'], replicas: 2, running: 2, isInterrupted: true },
    { ranges: [undefined], replicas: 2, running: 2, isInterrupted: false },
  ])('needs room for one more replica: %j', ({ ranges, replicas, running, isInterrupted }) => {
    const ports = ranges.map((published, index) => ({ target: 8080 + index, published }));
    const containers = Array.from(
      { length: running },
      () => ({ state: 'running', networkMode: 'shop' }) as ContainerDetails,
    );
    const cause = findInterruptionCause(serviceOf('api', { ports, scale: replicas }), {
      containers,
      outdated: containers,
    });
    expect(cause).toBe(isInterrupted ? 'its range of ports has no room for another replica' : undefined);
  });
});
