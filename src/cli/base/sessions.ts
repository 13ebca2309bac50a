/** Opens, retries and closes the ZooKeeper sessions of one command, with the settings of its flags. */
import { messageOf } from '../../errors.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { OpenSessions, type ConnectedSession, type Connection } from '../../servers/connection/index.js';
import {
  observeWalks,
  requiresTls,
  waitForCondition,
  type Condition,
  type WalkObserver,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import type { SessionFlagValues } from '../flags/target/session.js';
import type { Invocation } from '../input/invocation.js';
import type { Output } from '../output/output.js';
import type { ShellContext } from '../shell/shell-context.js';
import { warnIfChrootIsMissing } from '../target/missing-chroot.js';
import { FIRST_SIDE } from '../target/side.js';
import type { Target } from '../target/target.js';
import type { Targets } from '../target/targets.js';
import {
  connectionWaitMsOf,
  connectWithin,
  reportingOutages,
  retryUntilStarted,
  type RetryContext,
} from './first-connection.js';
import { waitForRelease } from './release-wait.js';
import type { Signals } from './signals.js';

/** The longest connection attempt of a wait. A failed attempt names its cause, which a long wait should not delay. */
const MAX_WAIT_ATTEMPT_MS = 10_000;

interface SessionsOptions {
  readonly flags: SessionFlagValues & { readonly wait?: unknown };
  readonly invocation: Invocation;
  readonly targets: Targets;
  readonly output: Output;
  readonly signals: Pick<Signals, 'current'>;
  readonly interruption: () => AbortSignal;
  /** A line of `znode shell` borrows the shell's session. */
  readonly shell: ShellContext | undefined;
  readonly walkObserver: WalkObserver;
  readonly retriesStart: boolean;
  /** Called when the command starts to retry, which only a signal ends. */
  readonly onRetryStart: () => void;
}

/** The settings of one connection that differ from the flags. */
interface ConnectionSettings {
  readonly timeoutMs?: number;
  readonly sessionTimeoutMs?: number;
  readonly isSuperUser?: boolean;
}

interface ConnectOptions extends ConnectionSettings {
  /** Ends the attempt. The default is the command's interruption. */
  readonly signal?: AbortSignal;
}

export class Sessions extends OpenSessions {
  /** Shows the progress of walks. Pass it to a module that opens a session itself. */
  readonly walkObserver: WalkObserver;
  /**
   * Whether the process exits without closing the sessions. They and their ephemeral znodes then remain until the
   * servers expire them.
   */
  staysOpen = false;
  readonly #options: SessionsOptions;
  readonly #retryContext: RetryContext;
  #first: ConnectedSession | undefined;
  #second: ConnectedSession | undefined;

  constructor(options: SessionsOptions) {
    super();
    this.#options = options;
    this.walkObserver = options.walkObserver;
    this.#retryContext = {
      interruption: options.interruption,
      onOutage: (cause) => options.output.printWarning(`${cause}; retrying`),
    };
  }

  /** The latest session with the command's target, or with the first one if it has two. */
  get first(): ConnectedSession | undefined {
    return this.#first;
  }

  get second(): ConnectedSession | undefined {
    return this.#second;
  }

  /** Calls `work` with a new session. On SIGINT or SIGTERM, rejects without waiting for `work`. */
  async run<T>(
    work: (session: ZooKeeperSession, signal: AbortSignal, connection: Connection) => Promise<T>,
  ): Promise<T> {
    const signal = this.#options.interruption();
    const connectAndWork = async (): Promise<T> => {
      const { session, connection } = await this.connect();
      return work(session, signal, connection);
    };
    return unlessAborted(connectAndWork(), signal);
  }

  /** Opens a session with the command's target. It is closed at the end of the command. */
  async connect(options: ConnectOptions = {}): Promise<ConnectedSession> {
    const { flags, shell } = this.#options;
    // `znode restore` works as the super user even if the shell does not.
    const isSuperUser = options.isSuperUser ?? flags['super-user'];
    const canBorrow = shell !== undefined && (!isSuperUser || shell.target.flags['super-user'] === true);
    this.#first = canBorrow ? await this.#borrow(shell) : await this.#openFirstSide(options);
    return this.#first;
  }

  /** Opens a session with the target that a flag such as `--to-connect` selects. Returns undefined if none is set. */
  async connectSecondSide(): Promise<ConnectedSession | undefined> {
    const target = await this.#options.targets.second();
    this.#second = target && (await this.#open(target, {}));
    return this.#second;
  }

  /** Returns the connection to the command's target, or to another one, without opening a session. */
  async connection({ target, ...settings }: ConnectionSettings & { target?: Target } = {}): Promise<Connection> {
    return this.#connectionTo(target ?? (await this.#options.targets.first()), settings);
  }

  /** Opens a session each time that it is called, for a module that reconnects by itself. */
  readonly openSession = async (): Promise<ZooKeeperSession> => (await this.connect()).session;

  /** Works like {@link openSession}. After the first session, the function warns about each new cause of a failure. */
  createOpener(): () => Promise<ZooKeeperSession> {
    return reportingOutages(this.openSession, this.#retryContext);
  }

  /** Waits until the condition holds, and prints what it is waiting for. Without `timeoutMs`, there is no limit. */
  waitFor<T>(condition: Condition<T>, timeoutMs: number | undefined): Promise<T> {
    const { flags, output } = this.#options;
    const attemptMs = Math.min(flags.timeout, MAX_WAIT_ATTEMPT_MS);
    return waitForCondition(condition, {
      open: async (signal) => {
        const { session } = await this.connect({ timeoutMs: attemptMs, signal });
        await warnIfChrootIsMissing(session, output);
        return session;
      },
      signal: this.#options.interruption(),
      timeoutMs,
      onWaiting: (reason) => output.printInfo(`${reason}; waiting`),
    });
  }

  /** Runs `work`. With `--retry-start`, repeats it for as long as something is unavailable or does not exist yet. */
  async retryStart<T>(work: () => Promise<T>): Promise<T> {
    if (!this.#options.retriesStart) return work();
    this.#options.onRetryStart();
    return retryUntilStarted(work, () => this.close(), this.#retryContext);
  }

  async #openFirstSide(options: ConnectOptions): Promise<ConnectedSession> {
    const { flags, invocation, targets } = this.#options;
    const target = await targets.first();
    const waitMs = this.hasConnected ? 0 : connectionWaitMsOf(invocation, flags.wait);
    if (waitMs === 0) return this.#open(target, options);
    const onOutage = (error: unknown): void => this.#retryContext.onOutage(messageOf(error));
    const wait = { waitMs, signal: options.signal ?? this.#options.interruption(), onOutage };
    return connectWithin(wait, (signal) => this.#open(target, { ...options, signal }));
  }

  async #borrow(shell: ShellContext): Promise<ConnectedSession> {
    // From now on, a signal also interrupts output, as it does for a command that opens a session.
    this.#options.interruption();
    const connected = await shell.connect();
    observeWalks(connected.session, this.walkObserver);
    return connected;
  }

  async #open(target: Target, options: ConnectOptions, needsTls = false): Promise<ConnectedSession> {
    const { targets, output, signals } = this.#options;
    const connection = await this.#connectionTo(target, options, needsTls);
    try {
      const connected = await this.open(connection, {
        signal: options.signal ?? this.#options.interruption(),
        onOutage: this.#retryContext.onOutage,
        superviseRelease: (release) => waitForRelease(release, output, signals.current),
      });
      observeWalks(connected.session, this.walkObserver);
      if (connected.session.isReadOnly) output.printWarning('No server has a quorum: the data may be stale');
      return connected;
    } catch (error) {
      // The ensemble may have been converted to TLS since the variables were set.
      const isNamed = target.kind === 'ensemble' || (target.kind === 'addresses' && target.namedCluster !== undefined);
      if (!needsTls && isNamed && requiresTls(error)) return this.#open(target, options, true);
      throw await targets.explainOutage(error, target);
    }
  }

  /** `--super-user` applies only to the first side. */
  #connectionTo(target: Target, settings: ConnectionSettings, needsTls = false): Promise<Connection> {
    const { flags, targets } = this.#options;
    const { timeoutMs = flags.timeout, isSuperUser = flags['super-user'] === true } = settings;
    return targets.connect(target, {
      isSuperUser: isSuperUser && target.side === FIRST_SIDE,
      needsTls,
      mayBeReadOnly: flags['read-only'],
      sessionTimeoutMs: settings.sessionTimeoutMs ?? flags['session-timeout'],
      timeoutMs,
    });
  }
}
