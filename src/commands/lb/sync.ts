import { string as stringArg } from '@oclif/core/args';
import { boolean } from '@oclif/core/flags';
import { setExitCode } from '../../cli/exit-code.js';
import {
  findRegistryBalancers,
  planSyncAll,
  reconcileBalancers,
  selectBalancers,
  type ReconcileLog,
  type SyncOutcome,
  type SyncedBalancer,
} from '../../services/balancer/index.js';
import { renderSynced } from '../../cli/render/services/balancer.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { messageOf } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { identifyRegistry, type SelectedRegistry } from '../../services/registry/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { formatCount } from '../../runtime/text/plural.js';
import { retryStartFlag } from '../../cli/flags/common/unattended.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';

interface SyncResult {
  readonly balancers: readonly SyncedBalancer[];
  readonly dryRun: boolean;
}

export default class LbSync extends RegistryCommand<SyncResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'engine-unavailable',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Update load balancers to match the registry.';
  static override description = `Adds and removes the servers of the load balancers on this engine, without closing connections. "zkd containers agent" does this continuously, so you need this command only on an engine that has no agent.`;
  static override examples = [
    { description: 'Update all load balancers once', command: '<%= config.bin %> lb sync' },
    {
      description: 'Keep the load balancers of one service up to date',
      command: '<%= config.bin %> lb sync web --watch',
    },
  ];
  static override args = {
    name: stringArg({
      description: 'Services, or containers of load balancers. [default: all]',
      multiple: true,
      ignoreStdin: true,
    }),
  };
  static override flags = {
    watch: boolean({ summary: 'Keep running, and apply each change until Ctrl-C.' }),
    ...advanced(retryStartFlag({ dependsOn: ['watch'] })),
    ...dryRunFlag,
    ...protectionYesFlag,
  };

  async run(): Promise<SyncResult> {
    const { args, flags } = await this.parse(LbSync);
    const names = args.name ?? [];
    if (flags.watch && !this.isDryRun) return this.sessions.retryStart(() => this.#watch(names));
    const balancers = await this.sessions.run(async (session) => {
      const engine = await this.engine();
      const followers = await findRegistryBalancers(session, engine, await this.identity.read(engine), names);
      return this.execute(planSyncAll(session, engine, followers));
    });
    for (const { name, servers, error } of balancers) {
      if (servers) this.#printOutcome(name, servers);
      else this.output.printWarning(`${name}: ${error}`);
    }
    if (balancers.length === 0)
      this.output.printInfo(this.output.withTarget('No balancer on this engine follows this registry'));
    if (!flags.watch && balancers.some(({ error }) => error !== null)) setExitCode('partial');
    return { balancers, dryRun: this.isDryRun };
  }

  #printOutcome(name: string, servers: SyncOutcome): void {
    this.output.summarize(renderSynced(name, servers, this.output.style.stdout, this.isDryRun));
    for (const address of servers.leftOut)
      this.output.printWarning(`${name}: "${address}" is registered, but the balancer cannot use this address`);
  }

  async #watch(names: readonly string[]): Promise<SyncResult> {
    this.isStream = true;
    this.runsUntilInterrupted = true;
    const engine = await this.engine();
    const first = await this.sessions.run(async (session) => {
      const followers = await findRegistryBalancers(session, engine, await this.identity.read(engine), names);
      const registryId = await identifyRegistry(session);
      this.output.printInfo(this.output.withTarget(`Watching: ${formatCount(followers.length, 'balancer')}`));
      return { session, registryId };
    });
    let { session: latest, registryId } = first;
    // The id is read for each session, because a restore may have changed it.
    const open = async (): Promise<ZooKeeperSession> => {
      const session = await this.sessions.openSession();
      latest = session;
      registryId = await identifyRegistry(session).catch(
        ignoreError('The last known id is used', { fallback: registryId }),
      );
      return session;
    };
    const registry = async (isIdle: boolean): Promise<SelectedRegistry> => {
      if (isIdle && latest.state !== 'connected') await open().catch(ignoreError('The next pass tries again'));
      return { ...(await this.identity.read(engine)), registryId };
    };
    await this.stream((signal) =>
      reconcileBalancers({
        engine,
        open,
        registry,
        windowMs: first.session.timeoutMs,
        isSelected: (balancer) => names.length === 0 || selectBalancers([balancer], names).length > 0,
        signal,
        log: this.#createLog(),
      }),
    );
    return { balancers: [], dryRun: false };
  }

  #createLog(): ReconcileLog {
    return {
      synced: ({ name, creation }, synced) => {
        const time = new Date().toISOString();
        const document = { time, name, service: creation.service, changed: true, servers: synced, error: null };
        const written = this.output.writePart(document, () => renderSynced(name, synced, this.output.style.stdout));
        written.catch(ignoreError('The command exits anyway after an interruption'));
      },
      failed: (name, error) => this.output.printWarning(`${name}: ${messageOf(error)}`),
      skipped: (warning) => this.output.printWarning(warning),
      recovered: (name) => this.output.printInfo(`${name}: recovered`),
      connection: (isConnected) =>
        this.output.printInfo(
          isConnected ? 'Connected again' : 'The connection was lost; the servers are left unchanged',
        ),
    };
  }
}
