import { describe, expect, it } from 'vitest';
import { describeService } from '../../../../../src/services/compose/project/describe-service.js';
import type { ProjectService } from '../../../../../src/services/compose/project/index.js';
import type { ServiceModel } from '../../../../../src/services/compose/project/model.js';
import type { ContainerDetails, ImageSummary } from '../../../../../src/engine/index.js';
import {
  rejectUncheckedDependencies,
  rejectUncheckedServers,
} from '../../../../../src/services/compose/up/health-checks.js';
import { planImages } from '../../../../../src/services/compose/up/image-plan.js';

const serviceOf = (name: string, model: ServiceModel): ProjectService =>
  describeService(name, model, { name: 'shop' }) as ProjectService;

const imagesOf = (image: Partial<ImageSummary> | undefined): Map<string, ImageSummary | undefined> =>
  new Map(['app', 'shop-api'].map((name) => [name, image as ImageSummary | undefined]));

function summarize(model: ServiceModel, ageHours?: number, builds = false): string {
  const image =
    ageHours === undefined ? undefined : { taggedAt: new Date(Date.now() - ageHours * 3_600_000).toISOString() };
  const plan = planImages([serviceOf('api', model)], imagesOf(image), builds);
  return (['pulled', 'tried', 'built', 'missing'] as const).filter((stage) => plan[stage].length > 0).join(' ');
}

describe('the image of a compose service', () => {
  it.each([undefined, 'missing', 'if_not_present', 'always', 'daily', 'every_2h'])(
    'is pulled or else built if it is missing, with the policy %s',
    (policy) => {
      expect(summarize({ build: '.', pull_policy: policy })).toBe('missing');
      expect(summarize({ build: '.', image: 'app', pull_policy: policy })).toBe('tried missing');
      expect(summarize({ image: 'app', pull_policy: policy })).toBe('pulled');
      expect(summarize({ build: '.', image: 'app', pull_policy: policy }, 1, true)).toBe('built');
    },
  );

  it.each([
    ['never', undefined, 'missing'],
    ['never', 1, ''],
    ['build', 1, 'built'],
    ['missing', 1000, ''],
    ['always', 1, 'tried'],
    ['daily', 23, ''],
    ['daily', 25, 'tried'],
    ['weekly', 25, ''],
    ['every_1d2h', 25, ''],
    ['every_1d2h', 27, 'tried'],
  ])('follows the policy %s at an age of %s hours', (policy, ageHours, expected) => {
    expect(summarize({ build: '.', image: 'app', pull_policy: policy }, ageHours)).toBe(expected);
  });
});

describe('a dependency with service_healthy', () => {
  it.each<[ServiceModel, boolean | undefined, boolean]>([
    [{}, false, true],
    [{}, true, false],
    [{}, undefined, false],
    [{ healthcheck: {} }, false, true],
    [{ healthcheck: { test: ['CMD', 'true'] } }, false, false],
    [{ healthcheck: { test: ['NONE'] } }, true, true],
    [{ healthcheck: { disable: true } }, undefined, true],
    [{ scale: 0 }, false, false],
  ])('needs a health check in the file %j or in the image (%s)', (model, hasHealthCheck, isRejected) => {
    const services = [
      serviceOf('db', { image: 'app', ...model }),
      serviceOf('web', { depends_on: { db: { condition: 'service_healthy' } } }),
    ];
    const images = imagesOf(hasHealthCheck === undefined ? undefined : { hasHealthCheck });
    const check = (): void => rejectUncheckedDependencies({ services }, images);
    if (isRejected) expect(check).toThrow('"db" has no health check');
    else expect(check).not.toThrow();
  });

  it('needs one in its running container only if that is a ZooKeeper server, which is not recreated', () => {
    const services = [
      serviceOf('zk', { healthcheck: { test: ['CMD', 'true'] } }),
      serviceOf('web', { depends_on: { zk: { condition: 'service_healthy' } } }),
    ];
    const containers = new Map([['zk', [{ state: 'running', health: null, labels: {} } as ContainerDetails]]]);
    expect(() => rejectUncheckedServers({ services }, ['zk'], { containers })).toThrow('"zk" has no health check');
    expect(() => rejectUncheckedServers({ services }, [], { containers })).not.toThrow();
  });
});
