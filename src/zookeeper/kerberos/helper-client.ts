/** Starts the Kerberos helper, and exchanges messages with it. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { KerberosLogin } from '../port.js';
import type { HelperReply, HelperRequest } from './messages.js';

const PROGRAM = fileURLToPath(new URL('../../helpers/kerberos-helper.js', import.meta.url));

const NO_REPLY: HelperReply = { failure: { kind: 'gssapi', text: 'The process that calls GSSAPI ended unexpectedly' } };

export interface KerberosHelper {
  /** Returns the reply, which is a failure if the helper has ended. Never rejects. */
  request(request: HelperRequest): Promise<HelperReply>;
  stop(): void;
}

function environmentFor({ keytab, ticketCache }: KerberosLogin): NodeJS.ProcessEnv {
  // With a cache of its own, the helper neither prefers nor overwrites the user's tickets.
  if (keytab !== undefined) return { ...process.env, KRB5_CLIENT_KTNAME: `FILE:${keytab}`, KRB5CCNAME: 'MEMORY:zkd' };
  return ticketCache === undefined ? process.env : { ...process.env, KRB5CCNAME: ticketCache };
}

export function startKerberosHelper(login: KerberosLogin): KerberosHelper {
  // It is detached so that Ctrl-C reaches only zkd, which then reports an interruption and not a failed login.
  const child = spawn(process.execPath, [PROGRAM], {
    stdio: ['pipe', 'pipe', 'ignore'],
    // A module that NODE_OPTIONS preloads could write to stdout.
    env: { ...environmentFor(login), NODE_OPTIONS: undefined },
    detached: true,
  });
  const ignoreFailure = ignoreError('A helper that does not run gives no reply');
  child.on('error', ignoreFailure);
  child.stdin.on('error', ignoreFailure);
  const lines: AsyncIterator<string, undefined> = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    async request(request) {
      child.stdin.write(`${JSON.stringify(request)}\n`);
      const line = await lines.next();
      return line.done === true ? NO_REPLY : (JSON.parse(line.value) as HelperReply);
    },
    stop: () => void child.kill('SIGKILL'),
  };
}
