import { string as stringArg } from '@oclif/core/args';
import { boolean } from '@oclif/core/flags';
import { removeBalancer } from '../../balancer/index.js';
import { ZkdCommand } from '../../cli/base/base-command.js';
import { idleYesFlag } from '../../cli/flags/confirm.js';
import { engineFlags } from '../../cli/flags/engine.js';
import type { ExitCodeName } from '../../exit-codes.js';

interface RmResult {
  readonly balancer: string;
  readonly service: string;
  readonly changed: boolean;
}

export default class LbRm extends ZkdCommand<RmResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'refused'];
  static override changes = true;
  static override summary = 'Remove a load balancer.';
  static override description = `Removes the container of the load balancer. If it is running, this needs --force (exit code 12 otherwise) and closes its connections. The service and its registered instances stay.`;
  static override examples = [
    { description: 'Name the service', command: '<%= config.bin %> lb rm web --force' },
    { description: 'Name the container', command: '<%= config.bin %> lb rm zkd-lb-web --force' },
  ];
  static override args = {
    name: stringArg({ description: 'Name of the service or of the container.', required: true, ignoreStdin: true }),
  };
  static override flags = {
    force: boolean({ summary: 'Remove the load balancer even if it is running.' }),
    ...engineFlags,
    ...idleYesFlag,
  };

  async run(): Promise<RmResult> {
    const { args, flags } = await this.parse(LbRm);
    const { name, creation } = await removeBalancer(await this.engine(flags), args.name, { force: flags.force });
    this.print(`${this.style.stdout.strong(name)}: removed`);
    return { balancer: name, service: creation.service, changed: true };
  }
}
