import { string as stringArg } from '@oclif/core/args';
import { rootFlag } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { Registration } from '../../services/registry/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface InspectResult {
  readonly registration: Registration;
}

interface InstanceName {
  readonly service: string;
  readonly id: string;
}

/** Returns each way to split `SERVICE/ID`. Both names may contain slashes, so any slash may be the separator. */
function parseInstance(input: string): readonly [InstanceName, ...InstanceName[]] {
  const separators = [...input.matchAll(/\//g)]
    .map(({ index }) => index)
    .filter((index) => index > 0 && index < input.length - 1);
  const [first, ...others] = separators.map((index) => ({
    service: input.slice(0, index),
    id: input.slice(index + 1),
  }));
  if (first) return [first, ...others];
  throw new ZkdError('usage', `${JSON.stringify(input)} is not an instance name: use SERVICE/ID`, {
    suggestions: [cmd`zkd containers ls -o name`],
  });
}

export default class ContainersInspect extends RegistryCommand<InspectResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show the details of a registered container.';
  static override description = `Shows the instance's record, the znode that holds it, and the state of the container on the engine.`;
  static override examples = [
    { description: 'Show one instance', command: '<%= config.bin %> containers inspect web/web-1' },
    {
      description: 'Print all fields, including the session that owns the record',
      command: '<%= config.bin %> containers inspect web/web-1 --json',
    },
  ];
  static override args = {
    instance: stringArg({
      description: 'SERVICE/ID, as "zkd containers ls -o name" prints it.',
      required: true,
      ignoreStdin: true,
    }),
  };
  static override flags = { ...rootFlag };

  async run(): Promise<InspectResult> {
    const { args, flags } = await this.parse(ContainersInspect);
    const instances = parseInstance(args.instance);
    const [{ service, id }] = instances;
    const registrations = await this.inSession(flags, async (session) => {
      const results = await Promise.all(
        instances.map((instance) =>
          this.registrations(flags, session, { root: flags.root, service: instance.service }),
        ),
      );
      return results.flatMap((result) => result.registrations);
    });
    const registration = registrations.find((candidate) =>
      instances.some((instance) => candidate.service === instance.service && candidate.id === instance.id),
    );
    if (!registration) {
      throw new ZkdError('not-found', `No instance "${id}" of service "${service}" is registered`, {
        details: { service, id, registered: registrations.map((candidate) => candidate.id) },
        suggestions: [cmd`zkd containers ls ${service}`],
      });
    }
    const { renderRegistration } = await import('../../cli/render/registration.js');
    this.output.printReport(renderRegistration(registration, this.output.style.stdout));
    return { registration };
  }
}
