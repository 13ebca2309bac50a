/** A tunnel command in front of small servers of the test, whose names exist only at the far end. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { AdminServer } from '../../../../src/servers/connection/admin-server.js';
import { ProgramTunnel } from '../../../../src/servers/connection/tunnel/program-tunnel.js';
import { parseCommandRoute } from '../../../../src/servers/connection/tunnel/route.js';
import { WorkPool } from '../../../../src/runtime/async/work-pool.js';
import { sendFourLetterWord } from '../../../../src/zookeeper/index.js';
import { makeCertificates } from '../../../support/certificates.js';

const HOST = 'zk.invalid';
const RELAY_SCRIPT = 'process.stdin.pipe(net.connect(%p, "127.0.0.1")).pipe(process.stdout)';
const RELAY = `test %h = ${HOST} && "${process.execPath}" -e '${RELAY_SCRIPT}'`;
const LIMIT = { timeoutMs: 10_000 };

function tunnelThrough(command: string): ProgramTunnel {
  const tunnel = new ProgramTunnel(parseCommandRoute(command, '--via-command'), { env: process.env, canPrompt: false });
  onTestFinished(() => tunnel.close());
  return tunnel;
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

describe('a four-letter word through a tunnel command', () => {
  const send = (command: string, port = 2181) =>
    sendFourLetterWord({ host: HOST, port, tunnel: tunnelThrough(command) }, 'dump', LIMIT);

  it('gets all of a long response', async () => {
    const response = 'x'.repeat(8_000_000);
    const port = await listen(createServer((socket) => socket.once('data', () => socket.end(response))));
    expect((await send(RELAY, port)).length).toBe(response.length);
  });

  it.each([
    ['true %h %p', 'closed'],
    ['echo Mode: leader; exit 3 # %h %p', 'tunnel-failed'],
  ])('fails if the command is "%s"', async (command, reason) => {
    await expect(send(command)).rejects.toMatchObject({ details: { reason } });
  });
});

describe('the AdminServer behind a tunnel', () => {
  const respond: http.RequestListener = (_, response) => response.end('{"command":"monitor","znode_count":5}');
  const query = (url: string) =>
    new AdminServer({
      url: new URL(url),
      server: { host: HOST, port: 2181, tunnel: tunnelThrough(RELAY) },
      readStatus: () => Promise.reject(new Error('The client port is not used')),
      verifications: new WorkPool(1),
    }).probeAnyServer('mntr', LIMIT.timeoutMs);

  it('is reached by its name at the far end', async () => {
    const port = await listen(http.createServer(respond));
    expect(await query(`http://${HOST}:${port}`)).toBe('zk_znode_count\t5');
  });

  it('must have a trusted certificate', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'zkd-tunnel.'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const port = await listen(https.createServer(makeCertificates(folder, [HOST]), respond));
    await expect(query(`https://${HOST}:${port}`)).rejects.toMatchObject({ code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
  });
});
