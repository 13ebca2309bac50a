import { appendFile } from 'node:fs/promises';
import { option } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { clusterArgument } from '../../cli/flags/cluster.js';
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
  static override summary = 'Print the addresses of an ensemble as variables.';
  static override description = `ZKD_CONNECT works from where zkd runs. ZOOKEEPER_INTERNAL_CONNECT works in containers on the ensemble's network; if zkd runs in such a container, both are the same.
If the ensemble cannot be reached from here, the error says why and what to do.
Apache Curator by default connects to the members by their container names. For Curator, add HOSTS_ENTRY to /etc/hosts, or build the client with ensembleTracker(false). An ensemble with an --alias needs neither, and its HOSTS_ENTRY is empty.
--format github appends the variables to the file that GITHUB_ENV names.`;
  static override examples = [
    { description: 'Set the variables in this shell', command: 'eval "$(<%= config.bin %> cluster env zk)"' },
    {
      description: 'Print them for docker run --env-file',
      command: '<%= config.bin %> cluster env zk --format dotenv',
    },
  ];
  static override args = clusterArgument;
  static override flags = {
    format: option({
      options: ENVIRONMENT_FORMATS,
      env: 'ZKD_FORMAT',
      default: 'shell',
      summary: 'Format of the output.',
    })(),
  };

  async run(): Promise<Environment> {
    const parsed = await this.parse(ClusterEnv);
    const { format } = parsed.flags;
    const target = this.context.env['GITHUB_ENV'];
    if (format === 'github' && !target)
      throw new ZkdError('usage', '--format github requires GITHUB_ENV, the path of the file to append to');
    const name = await this.clusterName(parsed);
    const environment = await readEnvironment(await this.engine(parsed.flags), name);
    const text = formatEnvironment(environment, format);
    if (format === 'github' && target) await append(target, text);
    else this.print(text.split('\n'));
    if (format === 'shell' && this.context.stdout.isTTY) {
      if (environment.HOSTS_ENTRY !== '')
        this.printInfo(`Java clients on this machine: add HOSTS_ENTRY to /etc/hosts, or use ensembleTracker(false)`);
      this.suggestNext(advice`eval "$(${cmd`zkd cluster env ${name}`})"`);
    }
    return environment;
  }
}
