/** The base class of commands that take containers out of service and put them back into service. */
import type { DeploymentContext } from '../../services/deployment/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { warnOnce } from '../../runtime/step-observer.js';
import type { EngineFlagValues } from '../flags/target/engine.js';
import { advanced } from '../flags/common/help-group.js';
import { rootFlag } from '../flags/services/registry.js';
import type { SessionFlagValues } from '../flags/target/session.js';
import { timeoutFlag } from '../flags/common/wait.js';
import { verboseFlag } from '../flags/common/verbose.js';
import { SessionCommand } from './session-command.js';

const CONNECT_TIMEOUT_MS = 10_000;

export abstract class DeploymentCommand<Result extends object> extends SessionCommand<Result> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'engine-unavailable',
    'zookeeper-unavailable',
    'timeout',
    'denied',
    'refused',
  ];
  // For its manifest, oclif stops collecting static properties at the first base class that has none.
  static override enableJsonFlag = true;
  static override baseFlags = SessionCommand.baseFlags;
  static override flags = { ...timeoutFlag({ default: '60s' }), ...advanced({ ...rootFlag, ...verboseFlag }) };

  protected async deploymentContext(
    flags: SessionFlagValues & EngineFlagValues & { readonly root: string; readonly timeout: number },
  ): Promise<DeploymentContext> {
    const signal = this.interruption();
    const [engine, session, observer] = await Promise.all([
      this.engine(flags),
      this.session({ ...flags, timeout: Math.min(flags.timeout, CONNECT_TIMEOUT_MS) }),
      this.output.observer(),
    ]);
    const identity = await this.registryIdentity(engine);
    // A change is planned twice, before and after zkd acquires the lease for it. Without `warnOnce`, each warning would
    // appear twice.
    return {
      engine,
      session,
      observer: warnOnce(observer),
      signal,
      ...identity,
      root: flags.root,
      timeoutMs: flags.timeout,
      isDefaultTimeout: !this.invocation.isSet('timeout'),
    };
  }
}
