import { DeploymentCommand } from '../../cli/base/deployment-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { instanceArgument } from '../../cli/flags/services/registry.js';
import { planDrain, type DrainResult } from '../../services/serving/index.js';
import { selectContainer } from '../../services/registry/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface ContainersDrainResult extends DrainResult {
  readonly dryRun: boolean;
}

export default class ContainersDrain extends DeploymentCommand<ContainersDrainResult> {
  static override exits = DeploymentCommand.exits;
  static override changes = true;
  static override summary = 'Take a container out of service without stopping it.';
  static override description = `Load balancers, "zkd containers resolve", templates and Curator clients stop using the container. The command waits until its connections have closed, and exits with 7 if some are still open after --timeout.
The container stays drained until you run "zkd containers undrain", even if it or the agent restarts.`;
  static override examples = [
    { description: 'Drain a container before you stop it', command: '<%= config.bin %> containers drain web-1' },
    {
      description: 'Allow ten minutes for long requests',
      command: '<%= config.bin %> containers drain web-1 --timeout 10m',
    },
  ];
  static override args = instanceArgument;
  static override flags = { ...dryRunFlag, ...DeploymentCommand.flags, ...protectionYesFlag };

  async run(): Promise<ContainersDrainResult> {
    const { args } = await this.parse(ContainersDrain);
    const context = await this.deploymentContext();
    const containerId = await selectContainer(args.instance, context);
    const result = await this.execute(await planDrain(containerId, context));
    if (this.isDryRun) {
      this.output.summarize(`${result.container}: ${result.changed ? 'would be drained' : 'already drained'}`);
      return { ...result, dryRun: true };
    }
    this.output.summarize(`${result.container}: drained`);
    this.output.suggestNext(cmd`zkd containers undrain ${result.container}`);
    return { ...result, dryRun: false };
  }
}
