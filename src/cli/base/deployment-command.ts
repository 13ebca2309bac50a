/** The base class of commands that take containers out of service and put them back into service. */
import type { DeploymentContext } from '../../deployment/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { warnOnce } from '../../runtime/step-observer.js';
import type { EngineFlagValues } from '../flags/target/engine.js';
import { advanced } from '../flags/common/help-group.js';
import { rootFlag } from '../flags/services/registry.js';
import type { SessionFlagValues } from '../flags/target/session.js';
import { timeoutFlag } from '../flags/common/wait.js';
import { verboseFlag } from '../flags/common/verbose.js';
import { findServingEnsemble } from '../target/find-ensemble.js';
import { connectStringOf } from '../target/target.js';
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
    const target = await this.targets.first();
    const cluster = await findServingEnsemble(target, this.targets.context, async () => engine);
    // A container's connection string says nothing about servers behind a tunnel, even if it has the same addresses.
    const connect = target.route ? undefined : connectStringOf(target);
    // A change is planned twice, before and after zkd acquires the lease for it. Without `warnOnce`, each warning would
    // appear twice.
    return {
      engine,
      session,
      observer: warnOnce(observer),
      signal,
      cluster,
      connect,
      root: flags.root,
      timeoutMs: flags.timeout,
    };
  }
}
