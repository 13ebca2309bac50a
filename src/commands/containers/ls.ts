import { string as stringArg } from '@oclif/core/args';
import { outputFlag } from '../../cli/flags/output.js';
import { rootFlag } from '../../cli/flags/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { Registration } from '../../registry/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface LsResult {
  readonly containers: readonly Registration[];
}

export default class ContainersLs extends RegistryCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'List registered containers, with their state on the engine.';
  static override description = `Lists the instances of all services below --root, or of one service. The engine's container is found by the id in the record, or else by the address. An instance is stale if its container does not run any more. Without an engine, only the records are shown.
Records of Curator's service discovery (which zkd uses, too), Spring Cloud, registrator and nerve are understood. Other records are shown with the reason why they cannot be used. The name of an instance is the one that its record gives.
The exit code is 9 if you may not read some of the records.`;
  static override examples = [
    { description: 'All services', command: '<%= config.bin %> containers ls' },
    {
      description: 'One service, with images and sessions',
      command: '<%= config.bin %> containers ls web --output wide',
    },
    { description: 'With all details, for a script', command: '<%= config.bin %> containers ls --json' },
  ];
  static override args = { service: stringArg({ description: 'Only this service.', ignoreStdin: true }) };
  static override flags = { ...rootFlag, ...outputFlag };

  async run(): Promise<LsResult> {
    const { args, flags } = await this.parse(ContainersLs);
    const { registrations } = await this.inSession(flags, (session) =>
      this.registrations(flags, session, { root: flags.root, service: args.service }),
    );
    const result = { containers: registrations };
    if (this.jsonEnabled()) return result;
    const { registrationList } = await import('../../cli/render/registration.js');
    const style = this.style.stdout;
    await this.printList(registrations, result, registrationList(style, new Date()), flags.output);
    this.explainIfEmpty(registrations, {
      explanation:
        'No registered containers were found. Check that an agent is running, and that it uses the same --root',
      next: cmd`zkd containers agent`,
    });
    return result;
  }
}
