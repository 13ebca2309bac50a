import { stat } from 'node:fs/promises';
import { string as stringArg } from '@oclif/core/args';
import { boolean, string } from '@oclif/core/flags';
import type { ParserOutput } from '@oclif/core/interfaces';
import { shownManifest } from '../../operations/data/index.js';
import { restore, type RestoreResult, type UnpackOrigin } from '../../operations/backup/index.js';
import type { DataOrigin } from '../../operations/data/index.js';
import { RecoveryCommand } from '../../cli/base/recovery-command.js';
import { runbookFlags } from '../../cli/flags/cluster/runbook.js';
import { dryRunFlag, runningApplicationFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { dataOriginOf, LOCATION_FLAGS, locationFlags } from '../../cli/flags/cluster/data-origin.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { logPointFlag } from '../../cli/flags/cluster/log-point.js';
import { TARGET_FLAGS } from '../../cli/flags/target/names.js';
import { pullFlag } from '../../cli/flags/common/pull.js';
import { mergeExplicitSettings, settingFlags } from '../../cli/flags/cluster/settings.js';
import { timeoutFlag, waitFlag } from '../../cli/flags/common/wait.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { remoteSourceError, remoteTargetError } from '../../cli/hints/restore-remote.js';
import { renderUp } from '../../cli/render/cluster/cluster.js';
import { explicitName } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { RunbookResult } from '../../operations/runbook/index.js';
import { findRemote } from '../../servers/remotes/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { formatCount } from '../../runtime/text/plural.js';

/**
 * The flags for the ensemble's settings. `--swarm` and `--spread` have no environment variables here, because released
 * versions read those variables only in `cluster up`.
 */
const restoreSettingFlags = settingFlags('swarm', 'spread');

/** The flags that describe the restore itself, as opposed to its origin, the engine or the output. */
const REPEATED_FLAGS = [
  'before',
  'accept-data-loss',
  'allow-downgrade',
  'pull',
  'timeout',
  'yes',
  'force',
  ...Object.keys(restoreSettingFlags),
];

const RUNBOOK_FLAGS = ['before', 'accept-data-loss', 'allow-downgrade'];

interface Arguments {
  readonly file?: string;
  readonly name?: string;
}

/** Returns these flags as they are on the command line. */
function formatFlags(tokens: ParserOutput['raw'], names: readonly string[]): string[] {
  return tokens.flatMap((token) => {
    if (token.type !== 'flag' || !names.includes(token.flag)) return [];
    const { type } = ClusterRestore.flags[token.flag as keyof typeof ClusterRestore.flags];
    if (type !== 'boolean') return [`--${token.flag}=${token.input}`];
    return [token.input.startsWith('--') ? token.input : `--${token.flag}`];
  });
}

/** Returns the arguments and flags of the same restore as a runbook, which reads only a file or folders. */
function runbookWords(from: DataOrigin, tokens: ParserOutput['raw']): string[] {
  const folders = formatFlags(tokens, ['from-dir']);
  const file = 'file' in from && !from.stdin ? from.file : 'FILE';
  return [...(folders.length > 0 ? folders : [file]), ...formatFlags(tokens, RUNBOOK_FLAGS)];
}

/** Rejects an origin that a script could not read again later. */
async function toLocalOrigin(from: DataOrigin): Promise<UnpackOrigin> {
  if ('places' in from && from.places.every(({ kind }) => kind === 'dir'))
    return { folders: from.places.map(({ name }) => name) };
  if ('file' in from && !from.stdin) {
    const stats = await stat(from.file).catch(ignoreError('A missing backup is reported when it is read'));
    if (!stats || stats.isFile() || stats.isDirectory()) return from;
  }
  throw new ZkdError(
    'usage',
    'A runbook reads only a backup file or --from-dir, so save the data on this machine first',
  );
}

export default class ClusterRestore extends RecoveryCommand<RestoreResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'timeout',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Create an ensemble from a backup, or replace the data of an existing one.';
  static override description = `A new ensemble gets the name and settings that are stored in the backup. NAME and the flags of "cluster up", such as --size, override them. Instead of FILE, a --from-* flag reads the files of an ensemble or of any ZooKeeper server.

--replace first backs up the current data to this folder. It ends all sessions, so clients lose their ephemeral znodes and locks. If it is interrupted, run it again. Under Kafka, Solr or ClickHouse, read their guide.`;
  static override examples = [
    {
      description: 'Open a backup in a separate ensemble named dev',
      command: '<%= config.bin %> cluster restore zk.tar.gz dev --size 1',
    },
    {
      description: 'Replace the data of the ensemble zk',
      command: '<%= config.bin %> cluster restore zk.tar.gz zk --replace',
    },
    {
      description: 'Write a script that restores a ZooKeeper on Kubernetes',
      command: '<%= config.bin %> cluster restore zk.tar.gz --kube prod/zk --runbook recover.sh',
    },
  ];
  static override args = {
    file: stringArg({
      description: 'Backup file, a single ZooKeeper snapshot, or - for a backup on stdin.',
      ignoreStdin: true,
    }),
    name: stringArg({
      description: 'Ensemble to create or replace. [default: ZKD_CONNECT, ZKD_CLUSTER, or the name in the backup]',
      ignoreStdin: true,
    }),
  };
  static override flags = {
    replace: boolean({ summary: 'Replace the data of an existing ensemble.' }),
    before: logPointFlag({ summary: 'Restore the state before this zxid or time, such as 10m (ten minutes ago).' }),
    'from-cluster': string({
      helpValue: 'NAME',
      summary: 'Read the files of a running ensemble.',
      exclusive: LOCATION_FLAGS,
    }),
    ...locationFlags,
    'accept-data-loss': boolean({
      summary:
        'Use the intact part of damaged data. With --replace, also continue if the current data cannot be backed up.',
    }),
    ...runbookFlags,
    ...dryRunFlag,
    ...yesFlag,
    ...runningApplicationFlag,
    ...advanced({
      ...restoreSettingFlags,
      'allow-downgrade': boolean({ summary: 'Accept an image with an older minor release than that of the data.' }),
      ...pullFlag,
      ...waitFlag,
      ...timeoutFlag({ default: '5m' }),
      'keep-on-failure': boolean({
        env: 'ZKD_KEEP_ON_FAILURE',
        summary: 'Keep what was created if the ensemble does not become ready.',
      }),
      ...verboseFlag,
    }),
  };

  async run(): Promise<RestoreResult | RunbookResult> {
    const { args, flags, raw } = await this.parse(ClusterRestore);
    const from = this.#chooseOrigin(args, flags);
    const { argument } = this.targets.selection;
    await this.selectServers(runbookWords(from, raw), { isRestore: true });
    if (this.hasExternalFlags) {
      this.#rejectSettings();
      const { before, 'accept-data-loss': acceptDataLoss, 'allow-downgrade': allowDowngrade } = flags;
      return this.writeRunbook(
        { kind: 'restore', from: await toLocalOrigin(from), before, acceptDataLoss, allowDowngrade },
        flags.runbook,
      );
    }
    const { cluster, isExplicit } = this.targets.selection;
    const name = explicitName({ argument, flag: cluster, isFlagExplicit: isExplicit('cluster') });
    if ('cluster' in from) this.#checkSource(from.cluster);
    if (name !== undefined) this.#useTarget(name, from, argument);

    const result = await restore(
      {
        from,
        name,
        isNameImplied: argument === undefined && !TARGET_FLAGS.some(this.invocation.isExplicit),
        flags: formatFlags(raw, REPEATED_FLAGS),
        checkName: (chosen) => this.#useTarget(chosen, from, argument),
        before: flags.before,
        dryRun: flags['dry-run'],
        showPlan: (steps) => this.output.print(steps),
        yes: flags.yes,
        force: flags.force,
        replace: flags.replace,
        acceptDataLoss: flags['accept-data-loss'],
        allowDowngrade: flags['allow-downgrade'],
        folder: '.',
        settings: (fromBackup) => mergeExplicitSettings(flags, fromBackup),
        pull: flags.pull,
        wait: flags.wait,
        timeoutMs: flags.timeout,
        keepOnFailure: flags['keep-on-failure'],
      },
      await this.upContext(),
    );
    const target = name ?? ('cluster' in from ? from.cluster : result.backup.cluster);
    this.#showResult(target, result);
    return { ...result, backup: shownManifest(result.backup) };
  }

  /** With a `--from-*` flag there is no FILE, so the first argument is the name. */
  protected override findEnsembleArgument({ file, name }: Arguments): string | undefined {
    const hasOtherOrigin = ['from-cluster', ...LOCATION_FLAGS].some(this.invocation.isExplicit);
    return hasOtherOrigin ? file : name;
  }

  #rejectSettings(): void {
    const setting = Object.keys(restoreSettingFlags).find(this.invocation.isExplicit);
    if (setting !== undefined) throw new ZkdError('usage', `--${setting} applies only to ensembles that zkd manages`);
  }

  #checkSource(name: string): void {
    if (findRemote(name, this.context.env)) throw remoteSourceError(name);
    this.targets.checkEnsembleName(name);
  }

  #useTarget(name: string, from: DataOrigin, argument: string | undefined): void {
    if (findRemote(name, this.context.env)) throw remoteTargetError(name, 'file' in from ? from.file : undefined);
    const isNamedSource = 'cluster' in from && from.cluster === name;
    this.targets.useEnsemble(name, { argument: isNamedSource ? name : argument });
    // Other commands would not choose the name in the backup by default.
    this.output.suggestions.imply('cluster', name);
  }

  #chooseOrigin(
    { file, name }: Arguments,
    flags: Parameters<typeof dataOriginOf>[0] & { readonly 'from-cluster'?: string },
  ): DataOrigin {
    const cluster = flags['from-cluster'];
    const from = cluster === undefined ? dataOriginOf(flags) : { cluster };
    if (from && name !== undefined)
      throw new ZkdError(
        'usage',
        'FILE cannot be used with --from-cluster, --from-dir, --from-volume or --from-container',
      );
    if (from) return from;
    if (file === '-') return { file, stdin: this.#pipedStdin() };
    if (file !== undefined) return { file };
    throw new ZkdError('usage', 'No backup was specified', { suggestions: [cmd`zkd cluster restore FILE`] });
  }

  #pipedStdin(): Bytes {
    const { stdin } = this.context;
    if (stdin.isTTY === true)
      throw new ZkdError('usage', '"-" reads a backup from stdin, but stdin is a terminal', {
        suggestions: ['Pipe a backup into this command, or pass its file'],
      });
    // An open pipe would keep the process alive after a signal.
    this.interruption().addEventListener('abort', () => stdin.unref?.(), { once: true });
    return stdin as Bytes;
  }

  #showResult(name: string, { cluster, changed, outages, backup, saved, plan, epoch, inexact }: RestoreResult): void {
    const { lastChangeAt, zxid, znodes } = backup;
    const lastChange = lastChangeAt === null ? zxid : `${lastChangeAt} (${zxid})`;
    const size = znodes === null ? '' : `, ${formatCount(znodes, 'znode')}`;
    const origin = inexact ? `not exact, from a snapshot at about ${lastChange}` : `as of ${lastChange}`;
    const data = `data: ${origin}${size}`;
    if (!cluster) return this.output.print([...plan, data, `${name}: would be restored`]);
    this.output.print([
      ...renderUp({ cluster, changed, outages }, this.output.style.stdout),
      data,
      ...(saved === null ? [] : [`backup of the previous data: ${saved}`]),
    ]);
    this.output.printInfo(
      `The data starts epoch ${epoch}, and servers refuse clients that have seen a later one, so restart such clients.`,
    );
    this.output.suggestNext(cmd`zkd cluster status ${cluster.name}`);
  }
}
