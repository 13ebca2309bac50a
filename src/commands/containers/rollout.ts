import { string as stringArg } from '@oclif/core/args';
import { boolean, string } from '@oclif/core/flags';
import { DeploymentCommand } from '../../cli/base/deployment-command.js';
import { changeFlags, settingChanges } from '../../cli/flags/app.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/confirm.js';
import { pullFlag } from '../../cli/flags/pull.js';
import { replaceFlags } from '../../cli/flags/replace.js';
import { withoutVariable } from '../../cli/flags/without-variable.js';
import { SETTINGS } from '../../cluster/index.js';
import { planRollout, type RolloutResult } from '../../deployment/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { changedSettings, springPayloadWarning } from '../../registry/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface ContainersRolloutResult extends RolloutResult {
  readonly dryRun: boolean;
}

export default class ContainersRollout extends DeploymentCommand<ContainersRolloutResult> {
  static override exits: readonly ExitCodeName[] = [...DeploymentCommand.exits, 'conflict'];
  static override takesChild = true;
  static override changes = true;
  static override summary = 'Update the image, settings or replicas of a service with no downtime.';
  static override description = `For each container of "containers run" in this ensemble and root: starts a new one with the same delivered files, waits until it is registered and passes its checks, drains the old one, removes it, and gives its name to the new one. An agent has to run.
A new container that is not ready within --timeout is removed, and the others keep serving (exit code 7). Connections that stay open for longer than --timeout are cut. If an earlier replacement has failed, the remaining old containers stay (exit code 7).
The only replica that writes to a volume stops before its replacement starts, and starts again if that fails; see --order.
Settings that you do not name stay as they are. --env and other repeatable flags add or replace single items, and --unset removes them. What follows "--" is the new command.
After an interruption, run the command again. A second rollout of the service waits for the first.`;
  static override examples = [
    {
      description: 'Only show what would be done',
      command: '<%= config.bin %> containers rollout web --image nginx:1.28 --dry-run',
    },
    { description: 'A new version', command: '<%= config.bin %> containers rollout web --image nginx:1.28' },
    {
      description: 'Change a variable, and run two containers',
      command: '<%= config.bin %> containers rollout web --env MODE=live --replicas 2',
    },
    { description: 'Return to the previous settings', command: '<%= config.bin %> containers rollout web --undo' },
  ];
  static override args = {
    service: stringArg({ description: 'Name of the service.', required: true, ignoreStdin: true }),
  };
  static override flags = {
    image: string({ helpValue: 'REFERENCE', summary: 'The new image. [default: the one that each container runs]' }),
    undo: boolean({
      default: false,
      summary: 'Return to the state before the last rollout, also if that has stopped halfway.',
    }),
    name: string({ helpValue: 'NAME', summary: 'Change only the containers that were run with this --name.' }),
    ...changeFlags,
    ...replaceFlags,
    ...dryRunFlag,
    pull: withoutVariable(pullFlag.pull),
    ...DeploymentCommand.flags,
    ...protectionYesFlag,
  };

  async run(): Promise<ContainersRolloutResult> {
    const { args, flags } = await this.parse(ContainersRollout);
    const { service } = args;
    const { name, replicas, undo, pull, order, 'stop-timeout': stopTimeoutMs } = flags;
    const image = flags.image === undefined ? undefined : SETTINGS.image.parse(flags.image);
    const changes = await settingChanges(flags, this.hasChildSeparator ? this.childArgv : undefined, this.context.env);
    const isUpdate = image !== undefined || replicas !== undefined || changedSettings(changes).length > 0;
    if (undo && (isUpdate || name !== undefined))
      throw new ZkdError('usage', '--undo cannot be used with --image, --name or a setting');
    if (!undo && !isUpdate)
      throw new ZkdError(
        'usage',
        'Nothing to roll out: use --image, a setting such as --env or --replicas, or --undo',
        {
          suggestions: [cmd`zkd containers rollout --help`],
        },
      );
    if (image === undefined && this.isExplicit('pull')) throw new ZkdError('usage', '--pull requires --image');
    if (flags.payload === 'spring') this.printWarning(springPayloadWarning(service));

    const request = { service, name, image, replicas, changes, undo, pull, order, stopTimeoutMs };
    const result = await this.execute(await planRollout(request, await this.deploymentContext(flags)));
    const subject = undo ? 'the previous settings' : (image ?? 'the new settings');
    const outcome = `${this.isDryRun ? 'would roll out' : 'rolled out'} ${subject}`;
    this.summarize(`${service}: ${result.changed ? outcome : 'nothing to do'}`);
    return { ...result, dryRun: this.isDryRun };
  }
}
