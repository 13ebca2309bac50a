/** Carries all connections through one login of the user's own ssh, and logs in again if that login is lost. */
import { backoffMs } from '../../../runtime/async/backoff.js';
import { readSshSettings } from '../../../runtime/process/ssh.js';
import type { ServerAddress } from '../../../zookeeper/index.js';
import type { Carrier, Channel } from './carrier.js';
import { tunnelError } from './failures.js';
import type { SshRoute } from './route.js';
import { SshMaster } from './ssh-master.js';

/** The settings that override the user's configuration. With them, ssh does nothing but forward what zkd requests. */
const REQUIRED_SETTINGS = [
  'ControlMaster=yes',
  'ControlPersist=no',
  'ClearAllForwardings=yes',
  'RemoteCommand=none',
  'PermitLocalCommand=no',
  'Tunnel=no',
  // At this level, ssh reports why it could not reach a server.
  'LogLevel=INFO',
];
/** The delays between failed logins. A bastion may block a client that retries too often. */
const CONNECT_TIMEOUT_MS = 15_000;
const MIN_RETRY_DELAY_MS = 1000;
const MAX_RETRY_DELAY_MS = 10_000;

/** Returns the options of ssh. `configured` has the user's settings. Pure. */
function chooseSettings(configured: ReadonlyMap<string, string>, canPrompt: boolean, timeoutMs: number): string[] {
  const settings = [...REQUIRED_SETTINGS];
  if (!canPrompt) settings.push('BatchMode=yes');
  // Older releases of ssh reject this option, so it is passed only where it is needed.
  if (configured.get('forkafterauthentication') === 'yes') settings.push('ForkAfterAuthentication=no');
  if (configured.get('serveraliveinterval') === '0') settings.push('ServerAliveInterval=5');
  // The timeout would include the time that the user spends at the prompt of a jump host.
  const mayPromptEarly = canPrompt && (configured.has('proxyjump') || configured.has('proxycommand'));
  const seconds = Math.ceil(Math.max(CONNECT_TIMEOUT_MS, timeoutMs) / 1000);
  if (configured.get('connecttimeout') === 'none' && !mayPromptEarly) settings.push(`ConnectTimeout=${seconds}`);
  return settings;
}

export class SshCarrier implements Carrier {
  readonly setupMs = 1000;
  #master: SshMaster | undefined;
  #login: Promise<SshMaster> | undefined;
  /** When the latest login may be replaced, by `performance.now()`. */
  #retryAt = 0;
  #failureCount = 0;
  #isClosed = false;

  constructor(
    private readonly route: SshRoute,
    private readonly env: NodeJS.ProcessEnv,
    private canPrompt: boolean,
    private readonly timeoutMs: number,
  ) {}

  async prepare(): Promise<void> {
    await this.#currentMaster();
  }

  async openChannel(server: ServerAddress): Promise<Channel> {
    return (await this.#currentMaster()).openChannel(server);
  }

  #currentMaster(): Promise<SshMaster> {
    const isLost = this.#master?.isRunning !== true && performance.now() >= this.#retryAt;
    if (!this.#login || isLost) this.#login = this.#logIn();
    return this.#login;
  }

  async #logIn(): Promise<SshMaster> {
    const { route, env, canPrompt, timeoutMs } = this;
    // Later, the terminal may belong to a live view or to the user's command.
    this.canPrompt = false;
    this.#retryAt = Infinity;
    try {
      const settings = chooseSettings(await readSshSettings(route, env), canPrompt, timeoutMs);
      if (this.#isClosed) throw tunnelError(route, 'it has been closed');
      const master = new SshMaster(route, { env, canPrompt, timeoutMs, settings });
      this.#master = master;
      await master.waitForLogin();
      this.#failureCount = 0;
      this.#retryAt = 0;
      return master;
    } catch (error) {
      this.#failureCount += 1;
      this.#retryAt = performance.now() + backoffMs(this.#failureCount, MIN_RETRY_DELAY_MS, MAX_RETRY_DELAY_MS);
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#master?.stop();
  }
}
