/** `npm run test:changed` leaves out no test that a change can break. */
import { describe, expect, it } from 'vitest';
import { affectedBy, findStalePaths, findUnselectedTests } from '../support/run/affected.js';
import { SUBJECTS } from '../support/run/subjects.js';

const POD_LOG = 'src/servers/kubernetes/pod-log.ts';
const SSH_TUNNEL = 'src/servers/connection/tunnel/ssh-carrier.ts';

it.each([
  ['src/services/balancer/plan.ts', ['test/unit/', 'test/e2e/lb/', 'test/e2e/containers/']],
  ['src/watchdog.ts', ['test/e2e/lock/', 'test/e2e/leader/']],
  ['src/zookeeper/protocol/jute.ts', ['test/e2e/znode/', 'test/integration/zookeeper/']],
  [POD_LOG, ['test/unit/', 'test/e2e/kubernetes/']],
  [SSH_TUNNEL, ['test/e2e/tunnel', 'test/integration/servers/connection/']],
  ['src/cluster/apply/trim-files.sh', ['test/e2e/cluster/']],
  ['src/ui/page/main.tsx', ['test/e2e/ui']],
  ['docs/undo.md', ['test/commands/manual', 'test/e2e/znode/undo.test.ts']],
  ['docs/examples/compose/compose.yaml', ['test/e2e/cluster/alias.test.ts']],
  ['bin/lib/setup/steps.js', ['test/e2e/setup']],
  ['test/integration/zookeeper/proxy.ts', ['test/integration/']],
])('a change of %s is tested by %j', (file, tests) => {
  expect(affectedBy([file])).toEqual(expect.arrayContaining(tests));
});

it.each([POD_LOG, SSH_TUNNEL])('a change of %s selects no test of locks or balancers', (file) => {
  expect(affectedBy([file])?.filter((path) => /\/(lock|lb)\//.test(path))).toEqual([]);
});

it('selects only the tests of the topics that load a changed file', () => {
  expect(affectedBy(['src/services/balancer/plan.ts'])).not.toContain('test/e2e/znode/');
  expect(affectedBy(['CONTRIBUTING.md'])).toEqual(['test/commands/manual']);
  expect(affectedBy(['LICENSE'])).toEqual([]);
});

it.each(['package.json', 'test/support/zkd.ts', 'src/hooks/version.ts', 'src/not-imported-by-anything.ts'])(
  'a change of %s can affect every test',
  (file) => {
    expect(affectedBy(['README.md', file])).toBeUndefined();
  },
);

describe('the table in test/support/run/subjects.js', () => {
  it('has a source for every test file', () => {
    expect(findUnselectedTests()).toEqual([]);
    const incomplete = SUBJECTS.filter(({ tests }) => !tests.includes('test/e2e/tunnel'));
    expect(findUnselectedTests(incomplete)).toContain('test/e2e/tunnel.test.ts');
  });

  it('names only paths that exist', () => {
    expect(findStalePaths()).toEqual([]);
    const stale = { tests: ['test/e2e/moved/'], sources: ['src/moved/'] };
    expect(findStalePaths([stale])).toEqual(['test/e2e/moved/', 'src/moved/']);
  });
});
