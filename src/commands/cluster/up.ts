import { boolean } from '@oclif/core/flags';
import { UpCommand } from '../../cli/base/up-command.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { fromMemberFlag } from '../../cli/flags/cluster/member.js';
import { upSettingFlags } from '../../cli/flags/cluster/settings.js';
import {
  adoptAndBringUp,
  bringUp,
  isMinorDowngrade,
  type Downgrade,
  type UpContext,
  type UpRequest,
  type UpResult,
} from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { Lazy } from '../../runtime/async/lazy.js';

interface ClusterUpResult extends UpResult {
  /** The backup that was made before a downgrade. */
  readonly saved?: string;
}

/** Loads the code that reads ZooKeeper's files. Only a downgrade needs it. */
const loadBackupModule = () => import('../../operations/backup/index.js');

export default class ClusterUp extends UpCommand {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'timeout',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Create an ensemble, or update an existing one to match your settings.';
  static override description = `Starts ZooKeeper servers as containers, and waits until each of them accepts writes. You can repeat the command at any time: it starts stopped members, recreates missing ones, and does nothing if the ensemble is up to date.
Defaults apply only to a new ensemble. In an existing one, a setting that you omit keeps its value. A changed setting replaces the members one at a time, so an ensemble of three or more stays writable and keeps its data.`;
  static override examples = [
    {
      description: 'Create the ensemble "zk", with three members on 127.0.0.1:2181-2183',
      command: '<%= config.bin %> cluster up',
    },
    {
      description: 'Create a single server that containers reach at zookeeper:2181',
      command: '<%= config.bin %> cluster up dev --size 1 --client-port auto --alias zookeeper',
    },
    {
      description: 'Change the settings of a running ensemble',
      command: '<%= config.bin %> cluster up zk --heap 512m --set snapCount=50000',
    },
    { description: 'Grow it to five members', command: '<%= config.bin %> cluster up zk --size 5' },
  ];
  // The parser of oclif does not see inherited arguments.
  static override args = UpCommand.args;
  static override flags = {
    ...UpCommand.flags,
    ...upSettingFlags(),
    ...advanced({
      'adopt-volumes': boolean({
        summary:
          'Bring the ensemble back from volumes that were copied from another machine and have lost their labels.',
      }),
      'no-create': boolean({ summary: 'Fail if the ensemble does not exist, instead of creating it.' }),
      ...fromMemberFlag(['accept-data-loss']),
      'allow-downgrade': boolean({
        summary: 'Accept an image with an older minor release. A backup is written to the current folder first.',
      }),
    }),
  };
  protected readonly mode = 'up';
  #action: typeof bringUp = bringUp;

  async run(): Promise<ClusterUpResult> {
    const parsed = await this.parse(ClusterUp);
    if (parsed.flags['adopt-volumes']) this.#action = adoptAndBringUp;
    return this.bringUp(parsed);
  }

  /** Checks the data before a downgrade, and backs it up if the minor release changes. */
  protected override async applyRequest(request: UpRequest, context: UpContext): Promise<ClusterUpResult> {
    const folder = process.cwd();
    const backup = new Lazy<string | undefined>();
    const downgrade: { minor?: Downgrade; saved?: string } = {};
    const planDowngrade = async (change: Downgrade): Promise<void> => {
      const { checkEnsembleLogs } = await loadBackupModule();
      await checkEnsembleLogs({ ...request, ...change }, change.to, context);
      downgrade.minor = isMinorDowngrade(change) ? change : undefined;
    };
    const beforeChange = async (): Promise<void> => {
      const { minor } = downgrade;
      if (!minor) return;
      const { backUpBeforeDowngrade } = await loadBackupModule();
      downgrade.saved = await backup.get(() => backUpBeforeDowngrade({ ...request, ...minor, folder }, context));
    };
    const result = await this.#action(request, { ...context, planDowngrade, beforeChange });
    const { minor, saved } = downgrade;
    if (!minor) return result;
    const plan = [`back up ensemble "${request.name}" into ${folder}`, ...result.plan];
    return { ...result, plan, ...(saved !== undefined && { saved }) };
  }

  protected override printResult(request: UpRequest, result: ClusterUpResult): void {
    super.printResult(request, result);
    if (result.saved !== undefined) this.output.print([`backup before the downgrade: ${result.saved}`]);
  }
}
