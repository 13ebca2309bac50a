import { DeploymentCommand } from '../../cli/base/deployment-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/confirm.js';
import { instanceArgument } from '../../cli/flags/registry.js';
import { planUndrain, type DrainResult } from '../../deployment/index.js';

interface ContainersUndrainResult extends DrainResult {
  readonly dryRun: boolean;
}

export default class ContainersUndrain extends DeploymentCommand<ContainersUndrainResult> {
  static override exits = DeploymentCommand.exits;
  static override changes = true;
  static override summary = 'Put a container into service, and wait until it gets requests.';
  static override description = `Ends a drain. Waits until the container is registered, and the balancers of this engine have checked it (exit code 7 after --timeout). So it also tells a script when a new container is ready.`;
  static override examples = [
    { description: 'After a drain', command: '<%= config.bin %> containers undrain web-1' },
    { description: 'With time to warm up', command: '<%= config.bin %> containers undrain web-1 --timeout 10m' },
  ];
  static override args = instanceArgument;
  static override flags = { ...DeploymentCommand.flags, ...dryRunFlag, ...protectionYesFlag };

  async run(): Promise<ContainersUndrainResult> {
    const { args, flags } = await this.parse(ContainersUndrain);
    const result = await this.execute(await planUndrain(args.container, await this.deploymentContext(flags)));
    const prediction = result.changed ? 'would be put into service' : 'not drained';
    this.summarize(`${result.container}: ${this.isDryRun ? prediction : 'in service'}`);
    return { ...result, dryRun: this.isDryRun };
  }
}
