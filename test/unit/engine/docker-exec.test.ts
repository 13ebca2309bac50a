/** Attached commands, against the responses of Docker 20.10 and podman. */
import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { startAttachedExec } from '../../../src/engine/docker/attached-exec.js';
import { DockerClient } from '../../../src/engine/docker/client.js';
import type { SendRequest } from '../../../src/engine/docker/modem.js';

const ENDPOINT = { kind: 'unix', url: 'unix:///run/a.sock', remoteHost: null, source: 'test' } as const;
const NOT_FOUND =
  'Error: runc: exec failed: exec: "nope": executable file not found in $PATH: OCI runtime attempted to invoke a command that was not found';
const RESET = 'Error: read unixpacket @->/proc/self/fd/14/attach: read: connection reset by peer\n';

/** Runs a command in a terminal, on an engine that responds with these chunks of output and this exit code. */
async function run({ chunks = [] as string[], ExitCode = 0, isPodman = false }) {
  const bodies = new Map<string, unknown>();
  const send: SendRequest = async ({ path, options }) => {
    bodies.set(path.replace(/.*\/|\?$/g, ''), options);
    return path.includes('/start')
      ? Readable.from(chunks.map((chunk) => Buffer.from(chunk)))
      : { Id: 'e1', Running: false, ExitCode };
  };
  const options = { command: ['nope'], hasInput: false, terminal: { columns: 91, rows: 17 } };
  const docker = new DockerClient(send, isPodman ? '4.3.1' : undefined);
  const exec = await startAttachedExec(docker, 'c1', options, { action: 'run', endpoint: ENDPOINT });
  let output = '';
  for await (const { data } of exec.output) output += String(data);
  return { bodies, output, ...(await exec.end()) };
}

it('Docker gets the size of the terminal with the command', async () => {
  expect((await run({})).bodies.get('exec')).toMatchObject({ ConsoleSize: [17, 91] });
});

it('podman gets the size of the terminal with the start', async () => {
  expect((await run({ isPodman: true })).bodies.get('start')).toMatchObject({ H: 17, W: 91 });
});

it.each([
  ['unable to find user ann: no matching entries in passwd file', 126, 126],
  ['unable to find group ops: no matching entries in group file', 126, 126],
  ['OCI runtime exec failed: chdir to cwd ("/a") set in config.json failed: no such file or directory', 126, 127],
  [NOT_FOUND, 127, 127],
  ['Error: runc: exec failed: exec: "/etc": permission denied: OCI permission denied', 126, 126],
])('"%s" is a start error', async (text, ExitCode, exitCode) => {
  expect(await run({ chunks: [`${text}\r\n`], ExitCode })).toMatchObject({ output: '', exitCode, startError: text });
});

it.each([
  ['unable to find user ann: no matching entries in passwd file', 1],
  ['Error: no such table', 127],
])('"%s" with exit code %i is output', async (text, ExitCode) => {
  expect(await run({ chunks: [text], ExitCode })).toMatchObject({ output: text, exitCode: ExitCode, startError: null });
});

it.each([[[`${NOT_FOUND}\n`, RESET]], [[`${NOT_FOUND}\n${RESET}`]]])(
  "podman's message about its lost connection belongs to the start error (%#)",
  async (chunks) => {
    expect(await run({ chunks, ExitCode: 127 })).toMatchObject({ output: '', startError: NOT_FOUND });
  },
);

it('a start error that other output follows is output', async () => {
  const chunks = [`${NOT_FOUND}\n`, RESET, 'more'];
  expect(await run({ chunks, ExitCode: 127 })).toMatchObject({ output: chunks.join(''), startError: null });
});
