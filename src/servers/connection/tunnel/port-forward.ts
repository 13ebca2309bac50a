/** One `kubectl port-forward` to a port of a pod. It listens on a free port of 127.0.0.1. */
import { createConnection, type Socket } from 'node:net';
import type { Kubectl } from '../../kubernetes/index.js';
import { waitAtMost } from '../../../runtime/async/wait-at-most.js';
import type { GuardedProcess } from '../../../runtime/process/guarded-process.js';
import { appendOutput } from '../../../runtime/text/error-output.js';

const LISTENING = /^Forwarding from 127\.0\.0\.1:(\d+) /m;
/** kubectl logs this before it closes a connection that the pod has not accepted. */
const FAILED_CONNECTION = /error occurred forwarding|error creating .{0,500}stream|lost connection to pod/;
const REFUSED = /connection refused/i;
/** The message of kubectl can arrive just after the end of the connection. */
const REPORT_DELAY_MS = { afterData: 5, withoutData: 50 };
const MAX_LOG_LENGTH = 4000;

export type ForwardEnd = 'closed' | 'refused' | 'broken';

export class PortForward {
  /** The local port. Rejects with the error of kubectl if it exits before it listens. */
  readonly #localPort: Promise<number>;
  readonly #program: GuardedProcess;
  readonly #broken: Promise<void>;
  #log = '';
  #isBroken = false;

  constructor(kubectl: Kubectl, pod: string, port: number) {
    this.#program = kubectl.start(['port-forward', '--address=127.0.0.1', `pod/${pod}`, `:${port}`]);
    const { child } = this.#program;
    this.#broken = new Promise<void>((resolve) => {
      child.once('close', () => resolve());
      child.stderr.setEncoding('utf8').on('data', (text: string) => {
        this.#log = appendOutput(this.#log, text, MAX_LOG_LENGTH);
        if (FAILED_CONNECTION.test(this.#log)) resolve();
      });
    }).then(() => {
      this.#isBroken = true;
    });
    this.#localPort = new Promise((resolve, reject) => {
      child.stdout.setEncoding('utf8').on('data', (text: string) => {
        const localPort = LISTENING.exec(text)?.[1];
        if (localPort !== undefined) resolve(Number(localPort));
      });
      child.once('error', reject);
      child.once('close', (status) => reject(kubectl.toError({ status, stderr: this.#log })));
    });
  }

  /** Whether a connection has failed, or kubectl has exited. It never follows a pod that was replaced. */
  get isBroken(): boolean {
    return this.#isBroken;
  }

  /** kubectl listens only after it has reached the pod's node. */
  async waitUntilListening(): Promise<void> {
    await this.#localPort;
  }

  async connect(): Promise<Socket> {
    return createConnection({ host: '127.0.0.1', port: await this.#localPort, allowHalfOpen: true, noDelay: true });
  }

  /** Returns why a connection has ended: the server has closed it, or nothing listens, or the forward is lost. */
  async explainEnd({ bytesRead }: Socket): Promise<ForwardEnd> {
    await waitAtMost(bytesRead > 0 ? REPORT_DELAY_MS.afterData : REPORT_DELAY_MS.withoutData, this.#broken);
    if (!this.#isBroken) return 'closed';
    return REFUSED.test(this.#log) ? 'refused' : 'broken';
  }

  stop(): Promise<void> {
    return this.#program.stop();
  }
}
