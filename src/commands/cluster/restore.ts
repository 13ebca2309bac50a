import { string as stringArg } from '@oclif/core/args';
import { boolean, string } from '@oclif/core/flags';
import { restore, type DataOrigin, type RestoreResult } from '../../backup/index.js';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/confirm.js';
import { dataOriginOf, LOCATION_FLAGS, locationFlags } from '../../cli/flags/data-origin.js';
import { logPointFlag } from '../../cli/flags/log-point.js';
import { pullFlag } from '../../cli/flags/pull.js';
import { mergeExplicitSettings, settingFlags } from '../../cli/flags/settings.js';
import { timeoutFlag, waitFlag } from '../../cli/flags/wait.js';
import { verboseFlag } from '../../cli/flags/verbose.js';
import { renderUp } from '../../cli/render/cluster.js';
import { explicitName } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { formatCount } from '../../runtime/text/plural.js';

/**
 * The flags for the ensemble's settings. `--swarm` and `--spread` have no environment variables here, because released
 * versions read those variables only in `cluster up`.
 */
const restoreSettingFlags = settingFlags('swarm', 'spread');

export default class ClusterRestore extends ClusterCommand<RestoreResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'timeout',
    'partial',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Create an ensemble from a backup, or replace the data of one.';
  static override description = `Creates a new ensemble with the data of a backup that "cluster backup" has made, and waits until it is ready. It gets the name and the settings of the backup, unless you give others: its size can be another one, too.
If the ensemble exists, nothing is changed (exit 4). Give another NAME to look at the backup beside it, or --replace to replace its data. --replace first backs up the present data, with every acknowledged write, into the current folder; the ensemble's name, ports and settings stay.
All sessions end with a restore, and their ephemeral znodes go: clients open new sessions, and take their locks again.

Instead of FILE, --from-cluster takes the files of a running ensemble, and --from-dir, --from-volume and --from-container those of any ZooKeeper 3.5 to 3.9. --before goes back to a zxid or time that they cover. Damaged or incomplete data is refused before anything changes (exit 12). See docs/backup.md.

If the command was killed, run it again: it finishes the work. Until then, the ensemble cannot be started by other commands.`;
  static override examples = [
    {
      description: 'Look at a backup, beside the ensemble',
      command: '<%= config.bin %> cluster restore zk.tar.gz dev --size 1',
    },
    {
      description: 'Replace the data of the ensemble',
      command: '<%= config.bin %> cluster restore zk.tar.gz --replace',
    },
  ];
  static override args = {
    file: stringArg({ description: 'The backup, or a single snapshot.', ignoreStdin: true }),
    name: stringArg({ description: 'Name of the ensemble.', ignoreStdin: true }),
  };
  static override flags = {
    ...locationFlags({ dir: 'ZKD_FROM_DIR', volume: 'ZKD_FROM_VOLUME' }),
    'from-cluster': string({
      helpValue: 'NAME',
      summary: 'Take the files of a running ensemble.',
      exclusive: LOCATION_FLAGS,
    }),
    before: logPointFlag({
      summary: 'Restore the state just before this change or time, or as it was so long ago, such as 10m.',
    }),
    ...dryRunFlag,
    replace: boolean({ summary: 'Replace the data of an ensemble that exists.' }),
    'accept-data-loss': boolean({
      summary:
        'Take damaged data as far as it is whole. With --replace: also go on if the present data cannot be backed up.',
    }),
    ...restoreSettingFlags,
    ...yesFlag,
    ...pullFlag,
    ...waitFlag,
    ...timeoutFlag({ default: '5m' }),
    'keep-on-failure': boolean({
      env: 'ZKD_KEEP_ON_FAILURE',
      summary: 'Keep what was created if the ensemble does not become ready.',
    }),
    ...verboseFlag,
  };

  async run(): Promise<RestoreResult> {
    const { args, flags } = await this.parse(ClusterRestore);
    const { from, argument } = this.#chooseOrigin(args, flags);
    const name = explicitName({ argument, flag: flags.cluster, isFlagExplicit: this.isExplicit('cluster') });
    if ('cluster' in from) this.rejectRemote(from.cluster);
    if (name !== undefined) this.rejectRemote(name);

    const result = await restore(
      {
        from,
        name,
        checkName: (chosen) => this.rejectRemote(chosen),
        before: flags.before,
        dryRun: flags['dry-run'],
        yes: flags.yes,
        replace: flags.replace,
        acceptDataLoss: flags['accept-data-loss'],
        folder: process.cwd(),
        settings: (fromBackup) => mergeExplicitSettings(flags, fromBackup),
        pull: flags.pull,
        wait: flags.wait,
        timeoutMs: flags.timeout,
        keepOnFailure: flags['keep-on-failure'],
      },
      await this.upContext(flags),
    );
    const target = name ?? ('cluster' in from ? from.cluster : result.backup.cluster);
    this.setTargetName(`ensemble "${target}"`);
    this.#showResult(target, result);
    return result;
  }

  /**
   * Returns where the data comes from, and the ensemble name from the arguments. With a `--from-*` flag there is no
   * FILE, so the first argument is the name.
   */
  #chooseOrigin(
    { file, name }: { readonly file?: string | undefined; readonly name?: string | undefined },
    flags: Parameters<typeof dataOriginOf>[0] & { readonly 'from-cluster'?: string | undefined },
  ): { readonly from: DataOrigin; readonly argument: string | undefined } {
    // If any `--from-*` location flag is on the command line, ignore the environment variables of all location flags.
    const explicit = Object.entries(flags).filter(([flag]) => LOCATION_FLAGS.includes(flag) && this.isExplicit(flag));
    const locations = explicit.length > 0 ? Object.fromEntries(explicit) : flags;
    const cluster = flags['from-cluster'];
    const from = cluster === undefined ? dataOriginOf(locations) : { cluster };
    if (from && name !== undefined)
      throw new ZkdError(
        'usage',
        'FILE cannot be used with --from-cluster, --from-dir, --from-volume or --from-container',
      );
    if (from) return { from, argument: file };
    if (file !== undefined) return { from: { file }, argument: name };
    throw new ZkdError('usage', 'No backup was specified', { suggestions: [cmd`zkd cluster restore FILE`] });
  }

  #showResult(name: string, { cluster, changed, outages, backup, saved, plan }: RestoreResult): void {
    const { lastChangeAt, zxid, znodes } = backup;
    const lastChange = lastChangeAt === null ? zxid : `${lastChangeAt} (${zxid})`;
    const size = znodes === null ? '' : `, ${formatCount(znodes, 'znode')}`;
    const data = `data: as of ${lastChange}${size}`;
    if (!cluster) return this.print([...plan, data, `${name}: would be restored`]);
    this.print([
      ...renderUp({ cluster, changed, outages }, this.style.stdout),
      data,
      ...(saved === null ? [] : [`backup of the previous data: ${saved}`]),
    ]);
    this.suggestNext(cmd`zkd cluster status ${cluster.name}`);
  }
}
