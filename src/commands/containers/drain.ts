import { DeploymentCommand } from '../../cli/base/deployment-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { serviceOrInstanceArgument } from '../../cli/flags/services/registry.js';
import { listDrainResults, planForSelection, planDrain, type DrainReport } from '../../services/serving/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

export default class ContainersDrain extends DeploymentCommand<DrainReport> {
  static override exits = DeploymentCommand.exits;
  static override changes = true;
  static override summary = 'Take a container out of service without stopping it.';
  static override description = `Load balancers, "zkd containers resolve", templates and Curator clients stop using the container. The command waits until its connections have closed, and exits with 7 if some are still open after --timeout.
The container stays drained until you run "zkd containers undrain", even if it or the agent restarts. A service means all its containers on this engine, unless a container has the same name.`;
  static override examples = [
    { description: 'Drain a container before you stop it', command: '<%= config.bin %> containers drain web-1' },
    {
      description: 'Allow ten minutes for long requests',
      command: '<%= config.bin %> containers drain web-1 --timeout 10m',
    },
  ];
  static override args = serviceOrInstanceArgument;
  static override flags = { ...dryRunFlag, ...DeploymentCommand.flags, ...protectionYesFlag };

  async run(): Promise<DrainReport> {
    const { args } = await this.parse(ContainersDrain);
    const context = await this.deploymentContext();
    const result = await this.execute(await planForSelection(args.instance, planDrain, context));
    for (const { container, changed } of listDrainResults(result)) {
      const prediction = changed ? 'would be drained' : 'already drained';
      this.output.summarize(`${container}: ${this.isDryRun ? prediction : 'drained'}`);
    }
    const name = 'service' in result ? result.service : result.container;
    if (!this.isDryRun) this.output.suggestNext(cmd`zkd containers undrain ${name}`);
    return { ...result, dryRun: this.isDryRun };
  }
}
