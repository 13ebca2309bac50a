import { rootFlag, serviceOrInstanceArgument } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { reportProblems, withExplanation } from '../../cli/shared/registry-listing.js';
import { hasReason, type ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import {
  joinContainers,
  selectInstances,
  type Registration,
  type RegistryView,
} from '../../services/registry/index.js';
import { markHandled } from '../../runtime/ignore-error.js';

interface InspectResult {
  /** The first of the registrations. */
  readonly registration: Registration;
  readonly registrations: readonly Registration[];
}

export default class ContainersInspect extends RegistryCommand<InspectResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show the details of a registered container or service.';
  static override description = `Shows the record of each instance, the znode that holds it, and the state of the container on the engine. A template is applied to each instance.`;
  static override examples = [
    { description: 'Show all instances of a service', command: '<%= config.bin %> containers inspect web' },
    { description: 'Show one instance', command: '<%= config.bin %> containers inspect web/web-1' },
    {
      description: 'Print all fields, including the session that owns the record',
      command: '<%= config.bin %> containers inspect web/web-1 --json',
    },
  ];
  static override args = serviceOrInstanceArgument;
  static override flags = { ...rootFlag };

  async run(): Promise<InspectResult> {
    const { args, flags } = await this.parse(ContainersInspect);
    const registrations = await this.sessions.run(async (session) => {
      const view = markHandled(this.engineView());
      let registry: RegistryView | undefined;
      // A failure waits for the view, too. Closing the engine during the query would look like an outage.
      const instances = await selectInstances(args.instance, {
        acceptsService: true,
        session,
        root: flags.root,
        view: () => view,
        onRead: (read) => {
          registry = read;
          reportProblems(read, this.output);
        },
      }).catch(async (error: unknown) => {
        const engineView = await view;
        if (!registry || !hasReason(error, 'not-registered')) throw error;
        const listing = {
          ...registry,
          view: engineView,
          registrations: joinContainers(registry.instances, engineView),
        };
        const query = { root: flags.root, name: args.instance };
        throw withExplanation(error as ZkdError, await this.reportUnregistered(session, listing, query));
      });
      return joinContainers(instances, await view);
    });
    const { renderRegistration } = await import('../../cli/render/services/registration.js');
    const reports = registrations.map((registration) => renderRegistration(registration, this.output.style.stdout));
    this.output.printReport(reports.flatMap((lines, index) => (index === 0 ? lines : ['', ...lines])));
    this.output.templateRows = registrations.map((registration) => ({ registration, registrations }));
    return { registration: registrations[0] as Registration, registrations };
  }
}
