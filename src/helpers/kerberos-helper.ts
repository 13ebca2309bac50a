/**
 * The process that calls GSSAPI for one Kerberos login. It answers each line on stdin with a line on stdout. It is a
 * separate process because a call blocks for as long as a KDC is silent, and only a kill can end it.
 */
import { createInterface } from 'node:readline';
import { messageOf } from '../errors.js';
import { GssapiError, loadGssapi } from '../zookeeper/kerberos/gssapi.js';
import { Mechanism } from '../zookeeper/kerberos/mechanism.js';
import type { HelperReply, HelperRequest } from '../zookeeper/kerberos/messages.js';

function reply(message: HelperReply): void {
  process.stdout.write(`${JSON.stringify(message)}\n`);
}

async function serve(): Promise<void> {
  const mechanism = new Mechanism(await loadGssapi());
  for await (const line of createInterface({ input: process.stdin })) {
    const token = await mechanism.respond(JSON.parse(line) as HelperRequest);
    reply({ token: token.toString('base64') });
  }
}

serve().catch((error: unknown) => {
  reply({ failure: error instanceof GssapiError ? error.failure : { kind: 'gssapi', text: messageOf(error) } });
});
