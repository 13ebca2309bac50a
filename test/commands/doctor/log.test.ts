/** `doctor --log` on logs that real servers wrote. Neither an engine nor a server is available here. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { CheckResult } from '../../../src/operations/doctor/index.js';
import { readEnsembleLog } from '../../support/logs/ensembles.js';
import { listSamples, SAMPLES_FOLDER } from '../../support/logs/samples.js';
import { runCommand } from '../../support/run-command.js';

const NO_ENGINE = new Error('The engine must not be opened');
const sample = (name: string): string => join(SAMPLES_FOLDER, `${name}.txt`);
const withPrefix = (prefix: string, name: string): string =>
  readFileSync(sample(name), 'utf8').replace(/^(?=.)/gm, prefix);

it('names the cause in a saved log and exits with 10, whatever ensemble a variable selects', async () => {
  const options = { env: { ZKD_CLUSTER: 'zk' } };
  const { stdout, exitCode } = await runCommand('doctor', ['--log', sample('id-not-listed')], NO_ENGINE, options);
  expect(stdout).toMatch(/^fail +log +.*peer list/m);
  expect(exitCode).toBe(10);
});

it('passes the logs of a rolling restart, also with --strict', async () => {
  const files = [1, 2, 3].flatMap((id) => ['--log', sample(`healthy.rolling-restart-${id}`)]);
  const { stdout, exitCode } = await runCommand('doctor', [...files, '--strict', '--json'], NO_ENGINE);
  expect(JSON.parse(stdout)).toMatchObject({ checks: ['log', 'elections'].map((id) => ({ id, status: 'pass' })) });
  expect(exitCode).toBe(0);
});

it('names the pod in a log of several on stdin, and ignores other programs', async () => {
  const input = [
    withPrefix('[pod/zk-0/zookeeper] ', 'healthy.rolling-restart-1'),
    withPrefix('[pod/zk-1/zookeeper] ', 'disk-full'),
    '[pod/web/nginx] open() failed: Too many open files\n',
  ].join('');
  const { stdout } = await runCommand('doctor', ['--log', '-'], NO_ENGINE, { input });
  expect(stdout).toMatch(/^fail +log +\S*zk-1\S*: .*no space left/m);
  expect(stdout).not.toMatch(/^fail.*zk-0|open files/);
});

it("finds the cause in lines with Docker Desktop's prefix", async () => {
  const input = withPrefix('2024-07-04 19:23:21 ', 'port-in-use');
  expect((await runCommand('doctor', ['--log', '-'], NO_ENGINE, { input })).stdout).toMatch(/^fail .*already in use/m);
});

it('does not pass logs of two servers that were joined without prefixes', async () => {
  const input = withPrefix('', 'id-not-listed') + withPrefix('', 'healthy.rolling-restart-1');
  expect((await runCommand('doctor', ['--log', '-'], NO_ENGINE, { input })).stdout).toMatch(/^unknown .*ids 101, 1/m);
});

it('names the cause when Java did not start', async () => {
  const { stdout } = await runCommand('doctor', ['--log', sample('java-options')], NO_ENGINE);
  expect(stdout).toMatch(/^fail +log +Java does not start/m);
});

const examine = (input: string, ...flags: string[]) =>
  runCommand('doctor', ['--log', '-', ...flags], NO_ENGINE, { input });

async function checkLog(input: string) {
  const { stdout } = await examine(input, '--json');
  return (JSON.parse(stdout) as { checks: CheckResult<string>[] }).checks.find(({ id }) => id === 'log');
}

it.each(listSamples().filter((name) => name.startsWith('healthy.')))(
  'finds only harmless noise in %s',
  async (name) => {
    const check = await checkLog(withPrefix('', name));
    expect(check?.groups?.filter(({ nature, isRecent }) => isRecent && nature !== 'harmless')).toEqual([]);
    expect(check?.status).toMatch(/pass|unknown/);
  },
);

it.each(['new-member', 'quorum-port-probes'])('passes the log of a healthy member: %s', async (incident) => {
  expect(await checkLog(readEnsembleLog(incident))).toMatchObject({ status: 'pass' });
});

it('reads the JSON of "cluster logs"', async () => {
  const lines = withPrefix('', 'disk-full').trimEnd().split('\n');
  const log = lines.map((line) => JSON.stringify({ time: null, member: 2, stream: 'stdout', line })).join('\n');
  const check = await checkLog(log);
  expect(check?.groups?.[0]).toMatchObject({ nature: 'cause', level: 'WARN', message: 'Unexpected exception' });
});

it('finds an exception after the prompt of zkCli.sh', async () => {
  const log = [
    '[zk: zk1:2181(CONNECTED) 0] Exception in thread "main" java.lang.OutOfMemoryError: Java heap space',
    '\tat org.apache.zookeeper.ZooKeeperMain.run(ZooKeeperMain.java:326)',
  ];
  expect((await examine(log.join('\n'))).stdout).toMatch(/^fail +client-log +the client has run out of memory/m);
});

/** Returns the log of a healthy server, followed by messages at the time of its last line. */
function healthyLogWith(...messages: string[]): string {
  const log = withPrefix('', 'healthy.probes');
  const time = log.match(/^[\d-]{10} [\d:,]{12}/gm)?.at(-1);
  return log + messages.map((message) => `${time} [myid:1] - WARN  [main:o.a.z.s.Plugin@1] - ${message}\n`).join('');
}

it('shows unknown messages with their count and root exception, without passing or failing', async () => {
  const exceptions =
    'java.io.IOException: outer\n\tat a.B.c(B.java:1)\nCaused by: com.example.AuditException: no ledger';
  const log = healthyLogWith(...[1, 2, 3].map((id) => `Audit of request ${id} was lost\n${exceptions}`));
  const { stdout, exitCode } = await examine(log, '--strict');
  expect(stdout).toMatch(/^unknown +log +.*does not know/m);
  expect(stdout).toMatch(
    /unknown +Audit of request 3 was lost\n +com.example.AuditException: no ledger\n +WARN, 3 times/,
  );
  expect(exitCode).toBe(0);
});

it('counts the harmless messages, and lists them only with --all and in JSON', async () => {
  const log = healthyLogWith();
  const { stdout } = await examine(log);
  expect(stdout).toMatch(/^\d+ harmless messages? in the server log/m);
  expect(stdout).not.toContain('maxCnxns');
  expect((await examine(log, '--all')).stdout).toMatch(/harmless +maxCnxns is not configured.*\n.*\n +Meaning: \w+/);
  expect((await examine(log, '--json')).stdout).toContain('maxCnxns is not configured');
});

it('shows an old warning as earlier, and passes', async () => {
  const old = '2020-01-01 10:00:00,000 [myid:1] - WARN  [main:o.a.z.s.Plugin@1] - Audit was lost\n';
  const check = await checkLog(old + healthyLogWith());
  expect(check?.status).toBe('pass');
  expect(check?.groups?.at(-1)).toMatchObject({ isRecent: false, lastTime: '2020-01-01T10:00:00.000Z' });
});

it('finds the root exception in a stack trace of Dropwizard', async () => {
  const log = healthyLogWith('Audit was lost\n! com.example.AuditException: no ledger\n! at a.B.c(B.java:1)');
  const groups = (await checkLog(log))?.groups?.filter(({ nature }) => nature === 'unknown');
  expect(groups).toMatchObject([{ message: 'Audit was lost', exception: 'com.example.AuditException: no ledger' }]);
});

it('quotes the exception of a symptom', async () => {
  const log = healthyLogWith('Unexpected exception causing shutdown while sock still open\njava.io.IOException: odd');
  expect((await checkLog(log))?.message).toContain('("java.io.IOException: odd")');
});

it('names a data file that cannot be opened, whatever the language of the system', async () => {
  const log = withPrefix('', 'permissions').replaceAll('Permission denied', 'Keine Berechtigung');
  expect((await examine(log)).stdout).toMatch(/^fail +log +it cannot open a file .*Keine Berechtigung/m);
});

it('does not blame the memory if a seccomp profile forbids threads', async () => {
  // The official image, with a profile that denies clone3.
  const log = [
    'Using config: /conf/zoo.cfg',
    '[0.004s][warning][os,thread] Failed to start thread "GC Thread#0" - pthread_create failed (EPERM) for attributes: stacksize: 1024k, guardsize: 4k, detached.',
    '# There is insufficient memory for the Java Runtime Environment to continue.',
    '# Cannot create worker GC thread. Out of system resources.',
  ];
  expect((await checkLog(log.join('\n')))?.message).toMatch(/^Java cannot create a thread.*seccomp/);
});

it("takes a TLS error in a server's thread for the server's", async () => {
  const [line = ''] = withPrefix('', 'quorum-tls.names').match(/^.*Failed to verify hostname.*\n.*/m) ?? [];
  const { stdout } = await examine(line, '--json');
  expect(JSON.parse(stdout)).toMatchObject({ checks: [{ id: 'log', status: 'warn' }] });
});

it('reports the first rejection of a client that is ahead of a standalone server', async () => {
  const [line = ''] = withPrefix('', 'client-ahead').match(/^.*Refusing session.*/m) ?? [];
  const withZxids = (seen: string, last: string) =>
    line.replace(/zxid \w+ our last zxid is \w+/, `zxid ${seen} our last zxid is ${last}`);
  expect((await checkLog(withZxids('0x6', '0x0')))?.message).toContain('has lost data or was restored');
  expect((await checkLog(withZxids('0x100000006', '0x100000000')))?.status).toBe('unknown');
});

it.each([
  [[0, 100], 'harmless'],
  [[0, 50, 100, 150], 'symptom'],
])('takes failed connections to a peer after %j seconds as %s', async (seconds, nature) => {
  const message = 'Connection broken for id 2, my id = 1\njava.io.EOFException: null';
  const timeOf = (second: number) => new Date(Date.UTC(2030, 0, 1, 0, 0, second)).toISOString();
  const faults = seconds.map((second) => `${timeOf(second)} [myid:1] - WARN  [main:o.a.z.s.q.X@1] - ${message}\n`);
  const groups = (await checkLog(healthyLogWith() + faults.join('')))?.groups;
  expect(groups?.find((group) => group.message.startsWith('Connection broken'))?.nature).toBe(nature);
});

it('lists a known cause before other messages', async () => {
  expect((await checkLog(withPrefix('', 'disk-full')))?.groups?.[0]).toMatchObject({ nature: 'cause' });
});

it('quotes no secret and no control character', async () => {
  const log = healthyLogWith(
    'No authentication provider for scheme: bob:hunter2 has digest',
    'password=hunter2 \x07',
    'Authorization: digest bob:hunter2',
  );
  const { stdout } = await examine(log);
  expect(stdout).toContain('scheme: bob:<redacted>');
  expect(stdout).not.toMatch(/hunter2|\x07/);
});

it('advises to decompress a file in which it recognises no line', async () => {
  const { stdout } = await examine('\xfd7zXZ\0\0\x04\n');
  expect(stdout).toMatch(/^Unknown: zkd has recognised no line of the log, so nothing was checked/);
  expect(stdout).toContain('decompress or extract it first');
});

it("quotes the errors in another program's log, and concludes nothing", async () => {
  const { stdout, exitCode } = await examine('2026/01/05 10:00:00 [error] 7#7: upstream timed out\n');
  expect(stdout).toMatch(/^unknown +log +nothing can be concluded[^]*upstream timed out/m);
  expect(exitCode).toBe(0);
});

it('finds the pod whose start script has failed among healthy ones', async () => {
  const log = withPrefix('[pod/zk-0/zk] ', 'healthy.probes') + withPrefix('[pod/zk-1/zk] ', 'permissions.script');
  expect((await examine(log)).stdout).toMatch(/^fail +log +zk-1/m);
});

it('explains empty input, and exits with 2', async () => {
  const { stderr, exitCode } = await examine('');
  expect(stderr).toContain('the command before the pipe may have failed');
  expect(exitCode).toBe(2);
});

it('rejects --deep without servers', async () => {
  const { stderr, exitCode } = await examine(withPrefix('', 'disk-full'), '--deep');
  expect(stderr).toContain('--deep requires --connect, --cluster, --docker or --kube');
  expect(exitCode).toBe(2);
});
