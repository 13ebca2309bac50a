import { boolean } from '@oclif/core/flags';
import { UpCommand } from '../../cli/base/up-command.js';
import { upFlags } from '../../cli/flags/cluster/up.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { fromMemberFlag } from '../../cli/flags/cluster/member.js';
import { noAgentFlag } from '../../cli/flags/services/agent.js';
import { upSettingFlags } from '../../cli/flags/cluster/settings.js';
import { adoptAndBringUp, bringUp } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { withDowngradeBackup, type GuardedUpResult } from '../../operations/backup/guard-downgrade/index.js';

export default class ClusterUp extends UpCommand {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'timeout',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Create an ensemble, or update an existing one to match your settings.';
  static override description = `Starts ZooKeeper servers as containers, and waits until each of them accepts writes. You can repeat the command at any time: it starts stopped members, recreates missing ones, and does nothing if the ensemble is up to date.
Defaults apply only to a new ensemble. In an existing one, a setting that you omit keeps its value. A changed setting replaces the members one at a time, so an ensemble of three or more stays writable and keeps its data.`;
  static override examples = [
    {
      description: 'Create the ensemble "zk", with three members on 127.0.0.1:2181-2183',
      command: '<%= config.bin %> cluster up',
    },
    {
      description: 'Create a single server that containers reach at zookeeper:2181',
      command: '<%= config.bin %> cluster up dev --size 1 --client-port auto --alias zookeeper',
    },
    {
      description: 'Change the settings of a running ensemble',
      command: '<%= config.bin %> cluster up zk --heap 512m --set snapCount=50000',
    },
    { description: 'Grow it to five members', command: '<%= config.bin %> cluster up zk --size 5' },
  ];
  // The parser of oclif does not see inherited arguments.
  static override args = UpCommand.args;
  static override flags = {
    ...upFlags,
    ...upSettingFlags(),
    ...advanced({
      'adopt-volumes': boolean({
        summary:
          'Bring the ensemble back from volumes that were copied from another machine and have lost their labels.',
      }),
      'no-create': boolean({ summary: 'Fail if the ensemble does not exist, instead of creating it.' }),
      ...fromMemberFlag(['accept-data-loss']),
      'allow-downgrade': boolean({
        summary: 'Accept an image with an older minor release. A backup is written to the current folder first.',
      }),
    }),
    ...noAgentFlag,
  };

  async run(): Promise<GuardedUpResult> {
    const { args, flags } = await this.parse(ClusterUp);
    const request = await this.buildRequest({ mode: 'up', args, flags });
    const up = flags['adopt-volumes'] ? adoptAndBringUp : bringUp;
    const context = await this.contextWithPlan(request);
    const result = await this.withServiceAgents(request.name, () => withDowngradeBackup(up, request, context, '.'));
    await this.printResult(request, result);
    return result;
  }
}
