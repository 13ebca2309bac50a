import { boolean } from '@oclif/core/flags';
import { stopProjectAgents } from '../../cli/agent/index.js';
import { ComposeCommand } from '../../cli/base/compose-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { planDown, type ProjectDownResult } from '../../services/compose/down/index.js';

export default class ComposeDown extends ComposeCommand<ProjectDownResult> {
  static override exits: readonly ExitCodeName[] = ['conflict', 'engine-unavailable', 'timeout', 'partial', 'refused'];
  static override changes = true;
  static override summary = 'Remove a compose project with its balancers and its ensemble, but keep the data.';
  static override description = `Removes the balancers, the services of all profiles, the ensemble of x-zkd.cluster, and last the network. It also works while ZooKeeper is down, and never removes a ZooKeeper that the file does not have.
The next "compose up" finds the named volumes and the ensemble's data again, unless you pass --volumes.`;
  static override examples = [
    { description: 'Remove the project in this folder, and keep its data', command: '<%= config.bin %> compose down' },
    {
      description: "Also remove the applications' and ZooKeeper's data",
      command: '<%= config.bin %> compose down --volumes',
    },
  ];
  static override flags = {
    volumes: boolean({ default: false, summary: "Also remove the project's volumes and ZooKeeper's data." }),
    ...dryRunFlag,
    ...ComposeCommand.flags,
    ...advanced(protectionYesFlag),
  };

  async run(): Promise<ProjectDownResult> {
    const { flags } = await this.parse(ComposeDown);
    const opened = await this.openProject();
    const { project, zookeeper } = opened;
    await this.takeTurn();
    const cluster = zookeeper.kind === 'managed' ? zookeeper.cluster : undefined;
    const stopAgents = (): Promise<void> => stopProjectAgents(project.name, cluster, this.agentHost);
    const context = { ...(await this.actionContext()), stopAgents };
    const result = await this.execute(await planDown({ ...opened, volumes: flags.volumes }, context));
    this.output.closeProgress();
    if (!result.changed) this.output.printInfo(`Nothing to do: project "${project.name}" is already down`);
    else if (!result.dryRun) this.output.print(`${project.name}: down`);
    return result;
  }
}
