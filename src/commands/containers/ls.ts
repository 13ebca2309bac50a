import { string as stringArg } from '@oclif/core/args';
import { boolean } from '@oclif/core/flags';
import { outputFlag } from '../../cli/flags/common/output.js';
import { rootFlag, tagFilterFlag } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { describeEmptyRegistry } from '../../cli/render/services/empty-registry.js';
import { listContainers, needsAgent } from '../../cli/shared/container-listing.js';
import { readListing } from '../../cli/shared/registry-listing.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import {
  viewEngine,
  withTags,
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
    this.#prefetchEngineId().catch(ignoreError('The listing requests the ID again'));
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
    if (listing.startAgent && needsAgent({ ...listing, rows })) this.output.suggestNext(listing.startAgent);
    return result;
  }

  /** Sends the slowest request while the engine is searched for the ensemble. The engine keeps the response. */
  async #prefetchEngineId(): Promise<void> {
    if (this.targets.selection.connect) return;
    const engine = await this.engine();
    await engine.identify();
  }

  async #list(session: ZooKeeperSession, query: RegistryQuery, isAll: boolean): ReturnType<typeof listContainers> {
    return listContainers(query, {
      session,
      isAll,
      namesOtherServices: !this.output.isJson,
      // Without the engine, the result of -q would be an empty list that looks like a success.
      view: this.output.isNameList ? viewEngine(await this.engine()) : this.engineView(),
      local: this.#local,
      read: (selected, view) => readListing(session, selected, view, this.output),
      findOwnName: this.findOwnName,
      warn: this.output.printWarningOnce,
    });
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
