import { appendFile } from 'node:fs/promises';
import { option } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/target/cluster.js';
import { dockerFlag } from '../../cli/flags/target/docker.js';
import { ENVIRONMENT_FORMATS, formatEnvironment, readEnvironment, type Environment } from '../../cluster/index.js';
import { messageOf, ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { ExitCodeName } from '../../exit-codes.js';

async function append(path: string, text: string): Promise<void> {
  try {
    await appendFile(path, `${text}\n`);
  } catch (error) {
    throw new ZkdError('usage', `Cannot write to the GITHUB_ENV file: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

export default class ClusterEnv extends ClusterCommand<Environment> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'refused'];
  static override summary = 'Print the addresses of an ensemble as environment variables.';
  static override description = `ZKD_CONNECT is the connection string for programs that run where zkd runs. ZOOKEEPER_INTERNAL_CONNECT is the one for containers on the ensemble's network. With --docker, zkd verifies the published ports, and clears ZKD_CLUSTER.
Apache Curator connects to the members by their container names. To use it on the host, add the value of HOSTS_ENTRY to /etc/hosts.`;
  static override examples = [
    { description: 'Set the variables in this shell', command: 'eval "$(<%= config.bin %> cluster env zk)"' },
    {
      description: 'Print them in the format of "docker run --env-file"',
      command: '<%= config.bin %> cluster env zk --format dotenv',
    },
  ];
  static override args = clusterArgument;
  static override flags = {
    format: option({
      options: ENVIRONMENT_FORMATS,
      env: 'ZKD_CLUSTER_FORMAT',
      default: 'shell',
      summary: 'Output format, or a template; github appends to the file in $GITHUB_ENV.',
    })(),
    ...dockerFlag,
  };

  /** Later commands change the ensemble that the variables select. */
  protected override get onlyReads(): boolean {
    return false;
  }

  async run(): Promise<Environment> {
    const parsed = await this.parse(ClusterEnv);
    const { format } = parsed.flags;
    const target = this.context.env['GITHUB_ENV'];
    if (format === 'github' && !target)
      throw new ZkdError('usage', '--format github requires GITHUB_ENV, the path of the file to append to');
    const name = this.targets.selection.docker === undefined ? await this.clusterName(parsed) : undefined;
    const environment =
      name === undefined ? await this.#readFromContainers() : await readEnvironment(await this.engine(), name);
    const text = formatEnvironment(environment, format);
    if (format === 'github' && target) await append(target, text);
    else this.output.print(text.split('\n'));
    if (format === 'shell' && this.context.stdout.isTTY) {
      if (environment.HOSTS_ENTRY !== '')
        this.output.printInfo(
          `Java clients on this machine: add HOSTS_ENTRY to /etc/hosts, or use ensembleTracker(false)`,
        );
      this.output.suggestNext(advice`eval "$(${cmd`zkd cluster env ${name ?? []}`})"`);
    }
    return environment;
  }

  async #readFromContainers(): Promise<Environment> {
    const target = await this.targets.first();
    if (target.route?.kind !== 'docker') throw new TypeError('The target has no containers');
    const { readDockerEnvironment } = await import('../../cli/target/docker-environment.js');
    const connection = await this.targets.connect(target);
    const environment = await readDockerEnvironment(target.route, connection, (text) => this.output.printWarning(text));
    if (target.isProtected)
      this.output.printUrgentWarning('These variables replace the protected remote, so changes need no confirmation');
    return environment;
  }
}
