import { DeploymentCommand } from '../../cli/base/deployment-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { instanceArgument } from '../../cli/flags/services/registry.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { planUndrain, type DrainResult } from '../../services/serving/index.js';
import { selectContainer } from '../../services/registry/index.js';

interface ContainersUndrainResult extends DrainResult {
  readonly dryRun: boolean;
}

export default class ContainersUndrain extends DeploymentCommand<ContainersUndrainResult> {
  static override exits: readonly ExitCodeName[] = [...DeploymentCommand.exits, 'negative'];
  static override changes = true;
  static override summary = 'Put a drained container back into service.';
  static override description = `Waits until the container is registered and passes the health checks of the load balancers on this engine. It exits with 10 if the container has crashed or fails a health check, and otherwise with 7 after --timeout. It also accepts a container that was never drained, so a script can use it to wait for a new one.`;
  static override examples = [
    { description: 'End a drain', command: '<%= config.bin %> containers undrain web-1' },
    {
      description: 'Allow ten minutes for the program to warm up',
      command: '<%= config.bin %> containers undrain web-1 --timeout 10m',
    },
  ];
  static override args = instanceArgument;
  static override flags = { ...dryRunFlag, ...DeploymentCommand.flags, ...protectionYesFlag };

  async run(): Promise<ContainersUndrainResult> {
    const { args } = await this.parse(ContainersUndrain);
    const context = await this.deploymentContext();
    const containerId = await selectContainer(args.instance, context);
    const result = await this.execute(await planUndrain(containerId, context));
    const prediction = result.changed ? 'would be put into service' : 'not drained';
    this.output.summarize(`${result.container}: ${this.isDryRun ? prediction : 'in service'}`);
    return { ...result, dryRun: this.isDryRun };
  }
}
