import { string as stringArg } from '@oclif/core/args';
import { outputFlag } from '../../cli/flags/common/output.js';
import { rootFlag, tagFilterFlag } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { describeTags, withTags, type Registration } from '../../services/registry/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface LsResult {
  readonly containers: readonly Registration[];
}

const NO_REGISTRATIONS = {
  explanation: 'No registered containers were found. Check that an agent is running, and that it uses the same --root',
  next: cmd`zkd containers agent`,
};

export default class ContainersLs extends RegistryCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'List registered containers and their state.';
  static override description = `Lists the instances of all services, or of one. An instance is stale if its container is no longer running. Records that Curator, Spring Cloud, Dubbo, registrator or nerve wrote are listed too; pass their parent znode as --root.`;
  static override examples = [
    { description: 'List the instances of all services', command: '<%= config.bin %> containers ls' },
    {
      description: 'List one service, with more columns',
      command: '<%= config.bin %> containers ls web --output wide',
    },
    { description: 'List the instances with a tag', command: '<%= config.bin %> containers ls --tag blue' },
    { description: 'Print all fields, for a script', command: '<%= config.bin %> containers ls --json' },
  ];
  static override args = { service: stringArg({ description: 'Service to list. [default: all]', ignoreStdin: true }) };
  static override flags = { ...outputFlag, ...tagFilterFlag, ...rootFlag };

  async run(): Promise<LsResult> {
    const { args, flags } = await this.parse(ContainersLs);
    const { tag: tags = [] } = flags;
    const { registrations: unfiltered } = await this.inSession(flags, (session) =>
      this.registrations(flags, session, { root: flags.root, service: args.service }),
    );
    const registrations = withTags(unfiltered, tags);
    const result = { containers: registrations };
    if (this.output.isJson) return result;
    const { registrationList } = await import('../../cli/render/registration.js');
    const style = this.output.style.stdout;
    await this.output.printList(registrations, result, registrationList(style, new Date()), flags.output);
    this.output.explainIfEmpty(
      registrations,
      unfiltered.length === 0
        ? NO_REGISTRATIONS
        : { explanation: `No instance is${describeTags(tags)}`, next: cmd`zkd containers ls --output wide` },
    );
    return result;
  }
}
