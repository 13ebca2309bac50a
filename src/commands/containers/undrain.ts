import { DeploymentCommand } from '../../cli/base/deployment-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { serviceOrInstanceArgument } from '../../cli/flags/services/registry.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { listDrainResults, planForSelection, planUndrain, type DrainReport } from '../../services/serving/index.js';

export default class ContainersUndrain extends DeploymentCommand<DrainReport> {
  static override exits: readonly ExitCodeName[] = [...DeploymentCommand.exits, 'negative'];
  static override changes = true;
  static override summary = 'Put a drained container back into service.';
  static override description = `Waits until the container is registered and passes the health checks of the load balancers on this engine. It exits with 10 if the container has crashed or fails a health check, and otherwise with 7 after --timeout. It also accepts a container that was never drained, so a script can use it to wait for a new one.
A service means all its containers on this engine, unless a container has the same name.`;
  static override examples = [
    { description: 'End a drain', command: '<%= config.bin %> containers undrain web-1' },
    {
      description: 'Allow ten minutes for the program to warm up',
      command: '<%= config.bin %> containers undrain web-1 --timeout 10m',
    },
  ];
  static override args = serviceOrInstanceArgument;
  static override flags = { ...dryRunFlag, ...DeploymentCommand.flags, ...protectionYesFlag };

  async run(): Promise<DrainReport> {
    const { args } = await this.parse(ContainersUndrain);
    const context = await this.deploymentContext();
    const result = await this.execute(await planForSelection(args.instance, planUndrain, context));
    for (const { container, changed } of listDrainResults(result)) {
      const prediction = changed ? 'would be put into service' : 'not drained';
      this.output.summarize(`${container}: ${this.isDryRun ? prediction : 'in service'}`);
    }
    return { ...result, dryRun: this.isDryRun };
  }
}
