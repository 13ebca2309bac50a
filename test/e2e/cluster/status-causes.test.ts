/** Provokes each cause of `status` on one member of a real ensemble, while the other two keep serving. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  docker,
  expectJsonFailure,
  fetchStatus,
  status,
  useEnsembles,
  type StatusDocument,
} from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let name = '';

const container = (id: number): string => `zkd-${name}-${id}`;
const OWNER = { uid: 1000, gid: 1000 };

async function readFile(id: number, path: string): Promise<string> {
  const content = await ensembles.engine.readFile(container(id), path);
  if (!content) throw new Error(`${container(id)} has no ${path}`);
  return content.toString('utf8');
}

type Causes = Readonly<Record<number, RegExp>>;

/** Polls until exactly these members have the expected causes. */
async function pollCauses(expected: Causes, read: typeof fetchStatus = fetchStatus): Promise<StatusDocument> {
  let last: StatusDocument | undefined;
  const found = await retryUntil(
    async () => {
      last = await read(name);
      const { causes } = last;
      const isAsExpected =
        causes.length === Object.keys(expected).length &&
        causes.every(({ member, cause }) => expected[member]?.test(cause));
      return isAsExpected ? last : undefined;
    },
    { timeoutMs: 60_000, intervalMs: 200 },
  );
  if (!found) throw new Error(`causes at last: ${JSON.stringify(last?.causes)}`);
  return found;
}

/** Waits for the causes, and then checks that the command reports them too. */
async function expectCauses(expected: Causes): Promise<StatusDocument> {
  await pollCauses(expected);
  return pollCauses(expected, status);
}

/** The member that is broken. It is a follower, because the leader's configuration would be sent to all members. */
let victim = 0;
let port = '';
/** The original contents of its files, by path. */
const originals = new Map<string, string>();
let dynamicFile = '';

const write = (files: ReadonlyMap<string, string>): Promise<void> =>
  ensembles.engine.writeFiles(
    container(victim),
    [...files].map(([path, content]) => ({ path, content, mode: 0o644, ...OWNER })),
  );

/** Restarts the member with this one file edited, and all others restored. */
async function startWith(path: string, edit: (text: string) => string): Promise<void> {
  const original = originals.get(path) ?? '';
  const edited = edit(original);
  expect(edited).not.toBe(original);
  await docker('stop', container(victim));
  await write(new Map([...originals, [path, edited]]));
  await docker('start', container(victim));
}

beforeAll(async () => {
  const { cluster } = await ensembles.share(3);
  name = cluster.name;
  const follower = cluster.members.find(({ mode }) => mode === 'follower');
  victim = follower?.id ?? 0;
  port = follower?.address.split(':')[1] ?? '';
  const zooCfg = await readFile(victim, '/conf/zoo.cfg');
  dynamicFile = /^dynamicConfigFile=(.*)$/m.exec(zooCfg)?.[1]?.replaceAll('\\', '') ?? '';
  originals.set('/conf/zoo.cfg', zooCfg);
  for (const path of [dynamicFile, '/data/myid']) originals.set(path, await readFile(victim, path));
});

/** The next test file that shares the ensemble starts the member again. */
afterAll(async () => {
  await docker('stop', container(victim));
  if (originals.size === 3) await write(originals);
});

describe('status reports', () => {
  it('that a member does not respond', async () => {
    await docker('kill', '--signal', 'STOP', container(victim));
    try {
      await expectCauses({ [victim]: /does not respond on its client port/ });
    } finally {
      await docker('kill', '--signal', 'CONT', container(victim));
    }
  });

  // The short form is in test/unit/cluster/health/status.test.ts.
  itInSoak('a lost quorum with its numbers, and the exit code of a stopped member', async () => {
    const [other = 0, last = 0] = [1, 2, 3].filter((id) => id !== victim);
    await docker('stop', container(victim), container(other));
    const seen = await expectCauses({
      [victim]: /^not running: exited with code 143$/,
      [other]: /^not running: exited with code 143$/,
      [last]: /^no quorum: 1 of 3 voting members are running, but 2 are needed$/,
    });
    expect(seen.cluster).toMatchObject({ leader: null, epoch: null });
    await docker('start', container(other));
    await expectCauses({ [victim]: /^not running: exited with code 143$/ });
  });

  it('that a member ran out of memory', async () => {
    const limit = (restart: string, memory: string): Promise<string> =>
      docker('update', '--restart', restart, '--memory', memory, '--memory-swap', memory, container(victim));
    // The next file gets the same ensemble, and `cluster up` does not notice a changed limit.
    const before = await docker('inspect', '--format', '{{.HostConfig.Memory}}', container(victim));
    await docker('stop', container(victim));
    await limit('no', '24m');
    await docker('start', container(victim));
    await expectCauses({ [victim]: /^out of memory: it was killed because it reached its memory limit$/ });
    await limit('unless-stopped', before);
  });

  it('a crash loop with its exit code and reason, and up exits early with 7 without changing anything', async () => {
    await startWith('/conf/zoo.cfg', (text) => text.replace(/^syncLimit=.*$/m, 'syncLimit=many'));
    const cause = /^crash loop: restarted \d+ times, last exit code [1-9]\d*: its configuration is not valid .*many/;
    // The engine reports the exit code only between two starts, which may be a short time.
    await pollCauses({ [victim]: cause });
    await expectCauses({ [victim]: /^crash loop/ });
    const failure = expectJsonFailure(await zkd(['cluster', 'up', name, '--timeout', '5m', '--json']), {
      exitCode: 7,
      code: 'timeout',
      messageParts: ['cannot become ready', `member ${victim}: crash loop`],
    });
    expect(failure.message).not.toContain('removed');
    await expectCauses({ [victim]: /^crash loop/ });
  });

  itInSoak('that a member is not in its own peer list', async () => {
    await startWith(dynamicFile, (text) => text.replace(new RegExp(`^server\\.${victim}=.*\\n?`, 'm'), ''));
    await expectCauses({ [victim]: /not in the peer list/ });
  });

  itInSoak('that a member has an unknown myid', async () => {
    await startWith('/data/myid', () => '9\n');
    await expectCauses({ [victim]: /wrong myid: .*\b9\b/ });
  });

  // The short form is in test/unit/cluster/health/readiness.test.ts.
  itInSoak('that a member has the myid of another, which up does not start', async () => {
    const other = (victim % 3) + 1;
    await startWith('/data/myid', () => `${other}\n`);
    await expectCauses({ [victim]: new RegExp(`wrong myid: .*\\b${other}\\b`) });
    await docker('stop', container(victim));
    const messageParts = [`/data/myid contains ${other}`];
    expectJsonFailure(await zkd(['cluster', 'up', name, '--json']), { exitCode: 12, code: 'refused', messageParts });
  });

  itInSoak('that a port is closed', async () => {
    // The member binds its client port on loopback only: its process runs, and nobody can reach it.
    await startWith(dynamicFile, (text) => text.replaceAll(`zkd-${name}-${victim}:${port}`, `127.0.0.1:${port}`));
    await expectCauses({ [victim]: /client port is closed/ });
  });
});
