/** `--exec-via` with the real ssh and sshd, for a user whose configuration of ssh is for interactive logins. */
// @module-tag linux
// @module-tag sshd
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { describeHosts } from '../../../../src/operations/runbook/host-site.js';
import type { Survey } from '../../../../src/operations/runbook/survey.js';
import { HostAccess, runScript } from '../../../../src/servers/access/index.js';
import { expandExecVia } from '../../../../src/servers/connection/index.js';
import { INTERACTIVE_SETTINGS, startSshd, type Sshd } from '../../../support/machines/sshd.js';

const SERVER = { host: '127.0.0.1', port: 2181 };
const folder = mkdtempSync(join(tmpdir(), 'zkd-ssh-settings.'));
let sshd: Sshd;

beforeAll(async () => {
  sshd = await startSshd(folder);
});
afterAll(async () => {
  await sshd.close();
  rmSync(folder, { recursive: true });
});

const pathWith = (settings: readonly string[]): string =>
  sshd.path({ config: [`Port ${sshd.port}`, ...settings].join('\n') });

function printThrough(execVia: string, PATH: string, text = 'intact'): ReturnType<typeof runScript> {
  return runScript(new HostAccess(expandExecVia(execVia, SERVER), SERVER, { PATH }), `echo ${text}`);
}

describe('a shell through ssh', () => {
  it('does not get the home folder of the user who runs the tests', async () => {
    expect(await printThrough('ssh %h', pathWith([]), '"$HOME"')).toBe(`${folder}\n`);
  });

  it.each(INTERACTIVE_SETTINGS)('passes data unchanged despite %j', async (setting) => {
    expect(await printThrough('ssh %h', pathWith([setting]))).toBe('intact\n');
  });

  it('passes data unchanged if the command has a variable and the path of ssh', async () => {
    const path = pathWith(INTERACTIVE_SETTINGS);
    const [bin] = path.split(delimiter);
    expect(await printThrough(`SSH_AUTH_SOCK=/missing ${bin}/ssh %h`, path)).toBe('intact\n');
  });

  it('works with settings that this release of ssh does not know', async () => {
    const path = pathWith(['IgnoreUnknown UseKeychain', 'UseKeychain yes']);
    expect(await printThrough('ssh %h', path)).toBe('intact\n');
  });

  it('works with the advice for a terminal if another program starts ssh', async () => {
    const path = pathWith(['RequestTTY force']);
    expect(await printThrough('env ssh %h', path)).toMatchObject({ fix: expect.stringContaining('-T') as string });
    expect(await printThrough('env ssh -T %h', path)).toBe('intact\n');
  });

  it('recognises a terminal if the shell is bash, which prints a prompt after each command', async () => {
    const result = await printThrough('env ssh %h bash --norc -s', pathWith(['RequestTTY force']));
    expect(result).toMatchObject({ fix: expect.stringContaining('-T') as string });
  });
});

describe('a runbook for hosts', () => {
  it.each([
    ['passes data unchanged', 'echo "echo intact; exit" | server_shell', 'intact\n'],
    ['runs its commands on the servers', "STOP_COMMAND='ssh %h echo stopped' stop_servers", 'stopped\n'],
  ])('%s despite the settings', async (_title, code, output) => {
    const survey = { servers: [{ address: SERVER }] } as unknown as Survey;
    const { variables, functions } = describeHosts(survey, 'ssh %h');
    const input = [...variables, functions, 'SERVERS=(zk1) index=0', code].join('\n');
    const env = { PATH: pathWith(INTERACTIVE_SETTINGS) };
    expect((await execa('bash', { input, env, stripFinalNewline: false })).stdout).toBe(output);
  });
});
