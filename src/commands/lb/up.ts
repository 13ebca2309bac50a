import { string as stringArg } from '@oclif/core/args';
import { custom, string } from '@oclif/core/flags';
import {
  DEFAULT_IMAGE,
  expiryWarning,
  explicitBalancerSettings,
  parseContainerName,
  parseNetwork,
  parsePublication,
  planBalancer,
  readCertificate,
  type UpOptions,
  type UpPreview,
  type UpResult,
} from '../../services/balancer/index.js';
import { noAgentFlag } from '../../cli/flags/services/agent.js';
import { balancerFlags } from '../../cli/flags/services/balancer.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { rootFlag } from '../../cli/flags/services/registry.js';
import { pullFlag } from '../../cli/flags/common/pull.js';
import { timeoutFlag } from '../../cli/flags/common/wait.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { renderApplied, renderFailedChecks, renderSynced } from '../../cli/render/services/balancer.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { adviseOnSharedName } from '../../services/deployment/index.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { formatConnectString } from '../../zookeeper/index.js';
import { capitalize } from '../../runtime/text/plural.js';

interface LbUpResult extends UpResult {
  readonly tookMs: number;
  readonly dryRun: boolean;
}

interface LbUpDryRun extends UpPreview {
  readonly dryRun: boolean;
}

/**
 * The timeout for connecting to the ensemble. It is shorter than the default `--timeout`, which also has to cover the
 * image and HAProxy's startup.
 */
const CONNECT_TIMEOUT_MS = 10_000;

export default class LbUp extends RegistryCommand<LbUpResult | LbUpDryRun> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'engine-unavailable',
    'zookeeper-unavailable',
    'timeout',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Put a load balancer in front of a registered service.';
  static override description = `Runs HAProxy in a container, with the service's instances as its servers. Containers on the same network reach it at zkd-lb-SERVICE:8080, and --publish adds a port on the host. "zkd containers agent" keeps the servers up to date.
Run the command again to change a setting; those that you omit keep their values. Connections stay open, unless you change --publish, --network or --image, which replaces the container.`;
  static override examples = [
    {
      description: 'Balance the service web on port 8080 of this machine',
      command: '<%= config.bin %> lb up web --publish 127.0.0.1:8080',
    },
    {
      description: 'Check the servers by HTTP, choose a free port, and print its address',
      command: "<%= config.bin %> lb up web --publish auto --check-path /health --format '{{.publish}}'",
    },
    {
      description: 'Serve HTTPS, or install a renewed certificate',
      command: '<%= config.bin %> lb up web --publish 8443 --certificate fullchain.pem --certificate-key privkey.pem',
    },
    {
      description: 'Balance TCP connections instead of HTTP requests',
      command: '<%= config.bin %> lb up db --mode tcp --publish 127.0.0.1:5432',
    },
  ];
  static override args = {
    service: stringArg({ description: 'Service to balance.', required: true, ignoreStdin: true }),
  };
  static override flags = {
    publish: custom({
      env: 'ZKD_LB_PUBLISH',
      helpValue: '[ADDRESS:]PORT',
      parse: async (input) => parsePublication(input),
      summary:
        'Host port, or auto for a free one, on 127.0.0.1 unless you add an address. [default when created: none]',
    })(),
    ...balancerFlags,
    network: custom({
      env: 'ZKD_LB_NETWORK',
      helpValue: 'NAME',
      parse: async (input) => parseNetwork(input),
      summary: "Network of the servers. [default when created: the ensemble's]",
    })(),
    ...dryRunFlag,
    ...advanced({
      name: custom({
        env: 'ZKD_LB_NAME',
        helpValue: 'NAME',
        parse: async (input) => parseContainerName(input),
        summary:
          'Name of the container. [default: zkd-lb-SERVICE, or ENSEMBLE-zkd-lb-SERVICE if another ensemble has that]',
      })(),
      image: string({
        env: 'ZKD_LB_IMAGE',
        helpValue: 'REFERENCE',
        summary: `Debian-based HAProxy image to run. [default when created: ${DEFAULT_IMAGE}]`,
      }),
      ...pullFlag,
      ...rootFlag,
      ...timeoutFlag({ default: '30s' }),
      ...protectionYesFlag,
      ...verboseFlag,
    }),
    ...noAgentFlag,
  };

  async run(): Promise<LbUpResult | LbUpDryRun> {
    const { args, flags } = await this.parse(LbUp);
    await this.targets.selectForContainer(flags.network);
    const startedAt = performance.now();
    const signal = this.interruption();
    const { publish, network, image } = flags;
    const certificate = await readCertificate(flags);
    this.#warnAboutExpiry(certificate?.summary);
    const engine = await this.engine();
    const target = await this.targets.first();
    const { session } = await this.sessions.connect({ timeoutMs: Math.min(flags.timeout, CONNECT_TIMEOUT_MS) });
    const { cluster = null, rivals } = await this.identity.read(engine);
    const options: UpOptions = {
      service: args.service,
      name: flags.name,
      rivals,
      registry: {
        cluster,
        connect: target.kind === 'ensemble' ? null : formatConnectString(target.connect),
        remote: this.targets.selection.remote?.name,
        root: flags.root,
      },
      settings: {
        ...(publish && { publish }),
        ...explicitBalancerSettings(flags),
        ...(network !== undefined && { network }),
        ...(image !== undefined && { image }),
      },
      certificate,
      pull: flags.pull,
      timeoutMs: flags.timeout,
    };
    const plan = await planBalancer(options, {
      engine,
      session,
      signal,
      observer: await this.output.observer(),
      onWait: (other) => this.output.printInfo(`Waiting for another zkd lb up: ${other}`),
    });
    await this.ensureAgent({ root: flags.root, network });
    const outcome = await this.execute(plan);
    if (!('balancer' in outcome)) {
      this.#printPreview(outcome);
      return { ...outcome, dryRun: true };
    }
    const { networksToJoin, ...result } = outcome;
    const { balancer } = result;
    if (flags.slots !== undefined && flags.slots < balancer.slots)
      this.output.printWarning(`The balancer keeps its ${balancer.slots} slots, because --slots can only be increased`);
    this.#warnAboutIneffectiveFlags(flags, balancer);
    if (certificate === undefined) this.#warnAboutExpiry(balancer.certificate);
    for (const other of networksToJoin) this.#warnAboutNetwork(other);
    // No service takes a default name.
    const sharing = flags.name && (await adviseOnSharedName(balancer.name, balancer.network, engine));
    if (sharing) this.output.printWarning(sharing);
    this.#printResult(result);
    return { ...result, tookMs: Math.round(performance.now() - startedAt), dryRun: false };
  }

  #printPreview({ name, changed, plan }: UpPreview): void {
    this.output.print(plan);
    this.output.summarize(
      `${this.output.style.stdout.strong(name)}: ${changed ? 'would be changed' : 'nothing to do'}`,
    );
  }

  #warnAboutNetwork(network: string): void {
    this.output.printWarning(
      advice`The servers are on network "${network}", but the balancer is not: run the command again with ${cmd`--network ${network}`}`,
    );
  }

  #warnAboutExpiry(certificate: UpResult['balancer']['certificate'] | undefined): void {
    const warning = certificate && expiryWarning(certificate);
    if (warning) this.output.printWarning(capitalize(warning));
  }

  /** Warns about explicit flags that have no effect with the balancer's other settings. */
  #warnAboutIneffectiveFlags(explicitFlags: object, { checkPath, mode }: UpResult['balancer']): void {
    const warnIfSet = (flags: readonly string[], requirement: string): void => {
      for (const flag of flags)
        if (flag in explicitFlags) this.output.printWarning(`--${flag} has no effect without ${requirement}`);
    };
    if (checkPath === null) warnIfSet(['check-host', 'check-status'], '--check-path');
    if (mode === 'tcp') warnIfSet(['request-timeout'], '--mode http');
  }

  #printResult({ balancer, changed, plan, servers }: UpResult): void {
    const style = this.output.style.stdout;
    const { name, service, publish, up, total, failedChecks } = balancer;
    for (const address of servers.leftOut)
      this.output.printWarning(`"${address}" is registered, but the balancer cannot use this address`);
    if (failedChecks.length > 0) this.output.printWarning(renderFailedChecks(failedChecks));
    if (total === 0) this.output.printWarning(`Service "${service}" has no available instance yet`);
    if (servers.how === 'reload') this.output.print(renderSynced(name, servers, style));
    const changes = changed ? renderApplied(plan) : 'nothing to do';
    this.output.summarize(`${style.strong(name)}: ${changes}`);
    this.output.print(
      `${style.strong(name)}: ${publish ?? 'not published'}, ${up ?? '-'} of ${total ?? '-'} servers up`,
    );
    this.output.suggestNext(cmd`zkd lb ls`);
  }
}
