import { UpCommand } from '../../cli/base/up-command.js';
import { upSettingFlags } from '../../cli/flags/settings.js';
import type { UpResult } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';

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
  static override flags = { ...UpCommand.flags, ...upSettingFlags() };
  protected readonly mode = 'up';

  async run(): Promise<UpResult> {
    return this.bringUp(await this.parse(ClusterUp));
  }
}
