import { string as stringArg } from '@oclif/core/args';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { rootFlag } from '../../cli/flags/services/registry.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { planDeregistration } from '../../services/registry/index.js';

interface DeregisterResult {
  /** Paths of the removed records. */
  readonly removed: readonly string[];
  readonly dryRun: boolean;
}

export default class ContainersDeregister extends SessionCommand<DeregisterResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'denied'];
  static override changes = true;
  static override summary = 'Remove a container from the registry.';
  static override description = `Pass the name or id of a container to remove it from all services, or SERVICE/ID to remove one instance. The container may already be gone.
A running agent registers the container again. To keep it out of service, use "zkd containers drain" instead.`;
  static override examples = [
    { description: 'Remove all records of a container', command: '<%= config.bin %> containers deregister web-1' },
    {
      description: 'Remove one instance, named as in "zkd containers ls -o name"',
      command: '<%= config.bin %> containers deregister web/web-1',
    },
  ];
  static override args = {
    instance: stringArg({
      description: 'Name or id of a container, or SERVICE/ID.',
      required: true,
      ignoreStdin: true,
    }),
  };
  static override flags = { ...dryRunFlag, ...rootFlag, ...protectionYesFlag };

  async run(): Promise<DeregisterResult> {
    const { args, flags } = await this.parse(ContainersDeregister);
    if (args.instance === '') throw new ZkdError('usage', 'The name is empty: pass a container or SERVICE/ID');
    const removed = await this.inSession(flags, async (session) =>
      this.execute(await planDeregistration(session, flags.root, args.instance)),
    );
    for (const path of removed) this.output.summarize(`${path}: ${this.isDryRun ? 'would be removed' : 'removed'}`);
    return { removed, dryRun: this.isDryRun };
  }
}
