/** `npm run test:changed` leaves out no test that a change can break. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const MODULE = fileURLToPath(new URL('../support/run/affected.js', import.meta.url));
const { affectedBy } = (await import(MODULE)) as {
  readonly affectedBy: (changed: readonly string[]) => readonly string[] | undefined;
};

it.each([
  ['src/services/balancer/plan.ts', ['test/unit/', 'test/e2e/lb/', 'test/e2e/containers/']],
  ['src/watchdog.ts', ['test/e2e/lock/', 'test/e2e/leader/']],
  ['src/zookeeper/protocol/jute.ts', ['test/e2e/znode/', 'test/integration/zookeeper/']],
  ['bin/lib/setup/steps.js', ['test/e2e/setup']],
])('a change of %s is tested by %j', (file, tests) => {
  expect(affectedBy([file])).toEqual(expect.arrayContaining(tests));
});

it('selects only the tests of the topics that load a changed file', () => {
  expect(affectedBy(['src/services/balancer/plan.ts'])).not.toContain('test/e2e/znode/');
  expect(affectedBy(['README.md'])).toEqual(['test/commands/manual']);
  expect(affectedBy(['LICENSE'])).toEqual([]);
});

it.each(['package.json', 'test/support/zkd.ts', 'src/hooks/version.ts', 'src/not-imported-by-anything.ts'])(
  'a change of %s can affect every test',
  (file) => {
    expect(affectedBy([file])).toBeUndefined();
  },
);
