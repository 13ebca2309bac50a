/** Commands on hosts of which some cannot be reached. The client ports and the logins are fakes. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../../src/errors.js';
import type { Conclusion } from '../../../../src/operations/doctor/index.js';
import { ExternalServers } from '../../../support/worlds/external-servers-world.js';

const NO_ROUTE = 'echo "ssh: connect to host zk port 22: No route to host" >&2; exit 255';
const DENIED = 'echo "Permission denied (publickey)." >&2; exit 255';
const failure = (reason: 'port-closed' | 'not-serving', code?: string): ZkdError =>
  new ZkdError('zookeeper-unavailable', 'No response', {
    details: { reason },
    cause: Object.assign(new Error(reason), { code }),
  });

/** Creates three hosts, on some of which the client port fails with `code`, and the login runs `login`. */
async function createHosts(down: readonly string[], login = NO_ROUTE, code = 'EHOSTUNREACH') {
  const servers = await ExternalServers.create();
  const logins = join(servers.folder, 'logins');
  if (down.length > 1) servers.failures.set('zk1', failure('not-serving'));
  for (const host of down) {
    servers.failures.set(host, failure('port-closed', code));
    await servers.replaceProgram(host, 'sh', `echo ${host} >>${logins}; ${login}; exec /bin/sh`);
  }
  const run = (id: string, ...args: string[]) =>
    servers.run(id, [...args, '--connect', servers.connect, '--exec-via', servers.execVia]);
  const diagnose = async () => {
    const { conclusion } = JSON.parse((await run('doctor', '--json')).stdout) as { conclusion: Conclusion<string> };
    return { cause: [...conclusion.causes, ...conclusion.evidence].join('\n'), steps: conclusion.nextSteps.join('\n') };
  };
  const rescue = (...args: string[]) => run('cluster:rescue', '--runbook', join(servers.folder, 'recover.sh'), ...args);
  return { servers, run, diagnose, rescue, readLogins: () => readFile(logins, 'utf8') };
}

describe('the doctor', () => {
  it('gives the steps that replace one member while a quorum serves', async () => {
    const { cause, steps } = await (await createHosts(['zk3'])).diagnose();
    expect(cause).toContain('the host zk3 cannot be reached');
    expect(steps).toMatch(
      /^If a serving member has started empty.*saved its files.*comes back.*\n.*cannot return.*\nStart the replacement/,
    );
  });

  it('protects the last copy if two hosts cannot be reached', async () => {
    const { cause, steps } = await (await createHosts(['zk2', 'zk3'])).diagnose();
    expect(cause).toBe('the hosts zk2 and zk3 cannot be reached');
    expect(steps).toMatch(
      /^.*backup --allow-unconfirmed[^]*Do not start empty.*\n.*cannot return.*last writes.*cluster rescue/,
    );
  });

  it('protects the last copy if the target has only the survivor', async () => {
    const { servers } = await createHosts(['zk2', 'zk3']);
    const { stdout } = await servers.run('doctor', ['--connect', 'zk1:2181', '--exec-via', servers.execVia]);
    expect(stdout.split('\n\n')[0]).toMatch(/backup --allow-unconfirmed[^]*Do not start empty/);
  });

  it('names a stopped server with data next to an empty one and a lost host', async () => {
    const { servers, diagnose } = await createHosts(['zk3']);
    await servers.setFacts('config=/conf/zoo.cfg');
    await servers.setFiles({}, ['zk1']);
    servers.failures.set('zk1', failure('not-serving'));
    servers.failures.set('zk2', failure('port-closed', 'ECONNREFUSED'));
    expect((await diagnose()).cause).toContain('zk1:2181 has no usable data, and zk2:2181 is not running');
  });

  it('warns about the return of a member even without a shell', async () => {
    const { servers } = await createHosts(['zk3']);
    const { stdout } = await servers.run('doctor', ['--connect', servers.connect]);
    expect(stdout.split('\n\n')[0]).toMatch(/has started empty.*saved its files. Otherwise/);
  });

  it('suspects the network first if no host can be reached', async () => {
    const { steps } = await (await createHosts(['zk1', 'zk2', 'zk3'])).diagnose();
    expect(steps).toMatch(/^Check the addresses[^]*cluster restore/);
  });

  it.each([
    ['the host refuses connections to its client port', NO_ROUTE, 'ECONNREFUSED'],
    ['the host denies the login', DENIED, 'EHOSTUNREACH'],
  ])('names --exec-via if %s', async (_, login, code) => {
    const { cause, steps } = await (await createHosts(['zk2', 'zk3'], login, code)).diagnose();
    expect(cause).toContain('--exec-via failed');
    expect(steps).not.toMatch(/replacement|start the server/i);
  });

  it.each([
    ['all hosts respond', [], NO_ROUTE, /^Save the files.*\nzkd cluster rescue/],
    ['the other lost host is not yet replaced', ['zk3'], NO_ROUTE, /Do not start [^]*cluster rescue/],
    ['the survivor cannot be reached', ['zk1'], NO_ROUTE, /^Do not start /],
    ['the survivor denies the login', ['zk1'], DENIED, /do not start /],
  ])('does not start an empty replacement if %s', async (_, lost, login, expected) => {
    const { servers, diagnose } = await createHosts(lost, login);
    await servers.setFacts('config=/conf/zoo.cfg');
    await servers.setFiles({}, ['zk2', 'zk3']);
    if (!servers.failures.has('zk1')) servers.failures.set('zk1', failure('not-serving'));
    for (const host of ['zk2', 'zk3'].filter((each) => !servers.failures.has(each)))
      servers.failures.set(host, failure('port-closed', 'ECONNREFUSED'));
    const { steps, cause } = await diagnose();
    expect(cause).toMatch(/zk2:2181.* no (usable )?data/);
    expect(steps).toMatch(expected);
    expect(steps).not.toMatch(/start the server/i);
  });
});

it('cluster logs tries an unreachable host only once', async () => {
  const { run, readLogins } = await createHosts(['zk3']);
  expect((await run('cluster:logs')).stderr).toContain('its host cannot be reached');
  expect(await readLogins()).toBe('zk3\n');
});

describe('a rescue', () => {
  it('gives up on a silent host after one short login', async () => {
    const { rescue, readLogins } = await createHosts(['zk3'], 'exec sleep 600');
    const { exitCode, stderr } = await rescue();
    expect(exitCode).toBe(12);
    expect(stderr).toContain('zk3:2181: its host cannot be reached');
    expect(await readLogins()).toBe('zk3\n');
  });

  it('waits for a slow login with a larger --timeout', async () => {
    const { rescue } = await createHosts(['zk2', 'zk3'], 'sleep 4.2');
    expect(await rescue('--timeout', '30s')).toMatchObject({ exitCode: 0 });
  });
});
