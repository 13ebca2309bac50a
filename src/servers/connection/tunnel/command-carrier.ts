/** Carries each connection through stdin and stdout of a command of the user, like ssh's ProxyCommand. */
import { ChildSocket } from '../../../runtime/process/child-socket.js';
import type { ServerAddress } from '../../../zookeeper/index.js';
import type { Carrier, Channel } from './carrier.js';
import { explainCommandExit } from './failures.js';
import { GuardedProcess } from '../../../runtime/process/guarded-process.js';
import { addSshOptions, SSH_PIPE_OPTIONS } from '../../../runtime/process/ssh.js';
import { expandCommand, type CommandRoute } from './route.js';

export class CommandCarrier implements Carrier {
  /** A command such as kubectl makes several requests of its own before it connects. */
  readonly setupMs = 3000;
  readonly #running = new Set<GuardedProcess>();

  constructor(
    private readonly route: CommandRoute,
    private readonly env: NodeJS.ProcessEnv,
  ) {}

  prepare(): Promise<void> {
    return Promise.resolve();
  }

  async openChannel(server: ServerAddress): Promise<Channel> {
    const command = addSshOptions(expandCommand(this.route.text, server), SSH_PIPE_OPTIONS);
    const program = new GuardedProcess(['/bin/sh', '-c', command], { env: this.env });
    this.#running.add(program);
    const stream = new ChildSocket(program.child, (exit) => explainCommandExit(this.route, exit));
    stream.once('close', () => void program.stop().then(() => this.#running.delete(program)));
    return { stream, explainEnd: async (error) => error };
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#running, (program) => program.stop()));
  }
}
