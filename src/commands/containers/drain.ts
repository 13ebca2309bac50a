import { DeploymentCommand } from '../../cli/base/deployment-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/confirm.js';
import { instanceArgument } from '../../cli/flags/registry.js';
import { planDrain, type DrainResult } from '../../deployment/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface ContainersDrainResult extends DrainResult {
  readonly dryRun: boolean;
}

export default class ContainersDrain extends DeploymentCommand<ContainersDrainResult> {
  static override exits = DeploymentCommand.exits;
  static override changes = true;
  static override summary = 'Take a container out of service, and wait for its open connections.';
  static override description = `Balancers, "resolve", templates and Curator's providers stop using it. It keeps running, and stays out of service until "containers undrain", also after a restart of it or of the agent.
If connections are still open after --timeout, the exit code is 7.`;
  static override examples = [
    { description: 'Before you stop it', command: '<%= config.bin %> containers drain web-1' },
    { description: 'With time for long requests', command: '<%= config.bin %> containers drain web-1 --timeout 10m' },
  ];
  static override args = instanceArgument;
  static override flags = { ...DeploymentCommand.flags, ...dryRunFlag, ...protectionYesFlag };

  async run(): Promise<ContainersDrainResult> {
    const { args, flags } = await this.parse(ContainersDrain);
    const result = await this.execute(await planDrain(args.container, await this.deploymentContext(flags)));
    if (this.isDryRun) {
      this.summarize(`${result.container}: ${result.changed ? 'would be drained' : 'already drained'}`);
      return { ...result, dryRun: true };
    }
    this.summarize(`${result.container}: drained`);
    this.suggestNext(cmd`zkd containers undrain ${result.container}`);
    return { ...result, dryRun: false };
  }
}
