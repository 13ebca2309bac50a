import { string as stringArg } from '@oclif/core/args';
import { boolean } from '@oclif/core/flags';
import { outputFlag } from '../../cli/flags/common/output.js';
import { rootFlag, tagFilterFlag } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { describeEmptyRegistry, type EmptyRegistry } from '../../cli/render/services/empty-registry.js';
import { describeUnregistered, summarizeUnregistered } from '../../cli/render/services/unregistered.js';
import { findSelectedContainer, selectRecordsOf } from '../../cli/shared/named-listing.js';
import { readListing, type RegistryListing } from '../../cli/shared/registry-listing.js';
import { warnIfChrootIsMissing } from '../../cli/target/missing-chroot.js';
import type { ExitCodeName } from '../../exit-codes.js';
import {
  NO_EXPLANATION,
  listServiceRows,
  readRegistry,
  startAgentCommand,
  viewEngine,
  withTags,
  type Explanation,
  type LocalLookups,
  type Registration,
  type RegistryQuery,
  type Unregistered,
} from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';

interface LsResult {
  readonly containers: readonly Registration[];
  /** The containers of this engine that are known to have no record, if there are any. */
  readonly unregistered?: readonly Unregistered[];
}

type Rows = Explanation & Pick<EmptyRegistry, 'rows'>;
type ExplainedListing = Rows & EmptyRegistry & Pick<RegistryListing, 'registrations'>;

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
    { description: 'Include the containers without a record', command: '<%= config.bin %> containers ls --all' },
    { description: 'List the instances with a tag', command: '<%= config.bin %> containers ls --tag blue' },
  ];
  static override args = {
    service: stringArg({ description: 'Service or container to list. [default: all]', ignoreStdin: true }),
  };
  static override flags = {
    all: boolean({ char: 'a', summary: 'Also list the containers without a record, with the reason.' }),
    ...outputFlag,
    ...tagFilterFlag,
    ...rootFlag,
  };

  async run(): Promise<LsResult> {
    const { args, flags } = await this.parse(ContainersLs);
    const { tag: tags = [] } = flags;
    const query = { root: flags.root, service: args.service };
    const { listing, operands } = await this.sessions.run(async (session) => {
      const found = await this.#list(session, query, flags.all);
      if (!this.output.isNameList) return { listing: found };
      const { listContainerOperands } = await import('../../cli/shared/container-operands.js');
      const context = { session, root: flags.root, engine: await this.engine(), findOwnName: this.findOwnName };
      return { listing: found, operands: await listContainerOperands(withTags(found.rows, tags), context) };
    });
    const containers = withTags(listing.registrations, tags);
    const { unregistered } = listing;
    const result = { containers, ...(unregistered.length > 0 && { unregistered }) };
    const rows = withTags(listing.rows, tags);
    this.output.templateRows = rows;
    if (this.output.isJson) return result;
    const { registrationList } = await import('../../cli/render/services/registration.js');
    const view = registrationList(this.output.style.stdout, new Date());
    if (operands) await this.output.writeChunks([operands]);
    else await this.output.printList(rows, result, view, flags.output);
    this.output.explainIfEmpty(rows, describeEmptyRegistry(listing, query, tags));
    if (listing.agent === 'absent' && rows.length > 0 && unregistered.length > 0)
      this.output.suggestNext(startAgentCommand(listing.filter));
    return result;
  }

  async #list(session: ZooKeeperSession, query: RegistryQuery, isAll: boolean): Promise<ExplainedListing> {
    // Without the engine, the result of -q would be an empty list that looks like a success.
    const view = this.output.isNameList ? viewEngine(await this.engine()) : this.engineView();
    const listing = await readListing(session, query, view, this.output);
    const { registrations } = listing;
    const ofContainer = await this.#listContainer(session, listing, query, isAll);
    if (ofContainer) return ofContainer;
    if (registrations.length === 0) await warnIfChrootIsMissing(session, this.output);
    const found = await this.#listRows(session, listing, query, isAll);
    const mayBeMistyped = query.service !== undefined && found.rows.length === 0 && found.unregistered.length === 0;
    // This reads every record, and only the text names the other services.
    const otherServices = mayBeMistyped && !this.output.isJson ? await listServices(session, query.root) : [];
    return { ...found, registrations, otherServices };
  }

  /** Returns undefined unless the name is that of a container that has rows, instead of a service. */
  async #listContainer(
    session: ZooKeeperSession,
    ofService: RegistryListing,
    { root, service }: RegistryQuery,
    isAll: boolean,
  ): Promise<ExplainedListing | undefined> {
    const container =
      service === undefined ? undefined : await findSelectedContainer(service, ofService, this.findOwnName);
    if (!container) return undefined;
    const listing = await readListing(session, { root }, Promise.resolve(ofService.view), this.output);
    const registrations = selectRecordsOf(container, listing.registrations);
    const needsCause = isAll && registrations.length === 0;
    const found = needsCause
      ? await this.#listRows(session, listing, { root }, true)
      : { ...NO_EXPLANATION, rows: registrations };
    const rows = selectRecordsOf(container, found.rows);
    if (rows.length === 0) return undefined;
    const unregistered = found.unregistered.filter((entry) => entry.container === container.name);
    return { ...found, rows, registrations, unregistered, otherServices: [] };
  }

  /** Also warns about the containers that have neither a record nor a row. */
  async #listRows(
    session: ZooKeeperSession,
    listing: RegistryListing,
    query: RegistryQuery,
    isAll: boolean,
  ): Promise<Rows> {
    const found = await listServiceRows(session, listing, { ...query, isAll }, this.#local);
    if (isAll && found.search === 'none')
      this.output.printWarningOnce('The containers without a record cannot be determined, so they are not listed');
    const isSelective = isAll || query.service !== undefined;
    const describe = isSelective ? describeUnregistered : summarizeUnregistered;
    for (const warning of describe(found.unlisted)) this.output.printWarningOnce(warning);
    return found;
  }

  readonly #local: LocalLookups = {
    search: async (work) => {
      const engine = await this.engine();
      return work(engine, await this.identity.read(engine));
    },
    findCluster: async () => {
      const target = await this.targets.first();
      return target.kind === 'ensemble' ? target.cluster : this.targets.selection.cluster;
    },
  };
}

async function listServices(session: ZooKeeperSession, root: string): Promise<string[]> {
  const { instances } = await readRegistry(session, { root });
  return [...new Set(instances.map(({ service }) => service))];
}
