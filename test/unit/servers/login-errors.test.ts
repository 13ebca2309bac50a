/** A failed login must keep its instruction, on each way to a server. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { withCleanUp } from '../../../src/runtime/async/clean-up.js';
import { HostAccess } from '../../../src/servers/access/host-access.js';
import { requireAvailable, runScript, type Unavailable } from '../../../src/servers/access/index.js';
import { explainCommandExit } from '../../../src/servers/connection/tunnel/failures.js';
import { PortForward } from '../../../src/servers/connection/tunnel/port-forward.js';
import { parseCommandRoute, parseSshRoute } from '../../../src/servers/connection/tunnel/route.js';
import { SshMaster } from '../../../src/servers/connection/tunnel/ssh-master.js';
import { toKubectlError } from '../../../src/servers/kubernetes/failures.js';
import { Kubectl } from '../../../src/servers/kubernetes/kubectl.js';
import { createFakeKubectl } from '../../fakes/fake-kubectl.js';

const SCOPE = { context: 'eu-1', namespace: 'prod' };
const INSTRUCTION = 'Your session has expired. Run: cloud-login renew';
const FAILURE = 'getting credentials: exec: executable cloud-login failed with exit code 255';
const ATTEMPT = `E1230 00:34:07.123456 42 memcache.go:265] "Unhandled Error" err="${FAILURE}"`;
const SUMMARY = `Unable to connect to the server: ${FAILURE}`;
const { signal } = new AbortController();

const explain = (...lines: string[]) => toKubectlError({ status: 1, stderr: lines.join('\n') }, SCOPE);
const hostWith = (command: string) =>
  new HostAccess(command, { host: 'zk1', port: 2181 }, { PATH: process.env['PATH'] });

describe('the error of kubectl', () => {
  it('has the instruction of the login plugin once, without the log of the attempts', () => {
    expect(explain(INSTRUCTION, ATTEMPT, INSTRUCTION, ATTEMPT, SUMMARY)).toMatchObject({
      code: 'denied',
      message: `kubectl failed in context "eu-1": ${INSTRUCTION}; ${SUMMARY}`,
    });
  });

  it('names a plugin that is not installed', () => {
    const missing = 'getting credentials: exec: executable cloud-login not found';
    expect(explain(missing, '', 'To learn more:', '  https://kubernetes.io/docs').message).toContain(missing);
  });

  it('keeps what a plugin has printed in the log format of kubectl', () => {
    expect(explain(`E1230 00:34:07.1 7 cred.go:145] ${INSTRUCTION}`, SUMMARY).message).toContain(INSTRUCTION);
  });

  it('does not mistake the message of a plugin for a missing object', () => {
    expect(explain('profile "prod" not found', SUMMARY).details).toEqual({ reason: 'tunnel-failed' });
  });

  it('has no secret that a plugin has printed', () => {
    const { message } = explain('POST https://ann:hunter2@sso/ refresh_token=hunter2 failed', SUMMARY);
    expect(message).toContain('refresh_token=<redacted> failed');
    expect(message).not.toContain('hunter2');
  });

  it('keeps the start and the end of a long output', () => {
    const trace = Array.from({ length: 500 }, (_, line) => `at login.py:${line}`);
    const { message } = explain(INSTRUCTION, ...trace, SUMMARY);
    expect(message).toMatch(/session has expired.{100,1200}exit code 255$/);
  });
});

describe('the instruction of a failed login is in the error', () => {
  it('of a port-forward', async () => {
    const { env } = await createFakeKubectl({ 'port-forward': { error: `${INSTRUCTION}\n${SUMMARY}` } });
    const forward = new PortForward(new Kubectl(SCOPE, { env, signal }), 'zk-0', 2181);
    onTestFinished(() => forward.stop());
    await expect(forward.connect()).rejects.toThrow(INSTRUCTION);
  });

  it('of a tunnel command', () => {
    const exit = { status: 1, stderr: `${INSTRUCTION}\n${SUMMARY}`, hasResponded: false };
    expect(explainCommandExit(parseCommandRoute('nc %h %p', '--via-command'), exit)?.message).toContain(INSTRUCTION);
  });

  it('of ssh with a proxy command', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkdtest-ssh-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const output = `${INSTRUCTION}\nThe login failed\nConnection closed by UNKNOWN port 65535`;
    await writeFile(join(folder, 'ssh'), `#!/bin/sh\necho '${output}' >&2; exit 255`, { mode: 0o755 });
    const options = { env: { PATH: `${folder}:/usr/bin:/bin` }, canPrompt: false, timeoutMs: 1000, settings: [] };
    const master = new SshMaster(parseSshRoute('ssh://bastion', '--via'), options);
    await expect(master.waitForLogin()).rejects.toThrow(`${INSTRUCTION}; The login failed`);
  });

  it('of --exec-via', async () => {
    const result = await runScript(hostWith(`printf '${INSTRUCTION}\\nThe login failed\\n' >&2; false`), 'true');
    expect((result as Unavailable).reason).toContain(INSTRUCTION);
  });

  it('of a shell that ends later', async () => {
    const reading = withCleanUp(async (defer) => {
      const shell = requireAvailable(await hostWith('exec').openShell({ signal, defer }));
      await shell.readText(`echo '${INSTRUCTION}' >&2; exit 1`);
    });
    await expect(reading).rejects.toThrow(INSTRUCTION);
  });
});
