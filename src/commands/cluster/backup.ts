import { existsSync } from 'node:fs';
import { string as stringArg } from '@oclif/core/args';
import { boolean, custom, string } from '@oclif/core/flags';
import { describeBackupLoss, describeSkippedCheck, shownManifest } from '../../operations/data/index.js';
import {
  ensembleSubject,
  loadExternalBackup,
  planBackup,
  type BackupOutcome,
  type BackupSubject,
} from '../../operations/backup/index.js';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { dryRunFlag, ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import type { EngineFlagValues } from '../../cli/flags/target/engine.js';
import { externalServerFlags } from '../../cli/flags/target/external-servers.js';
import { memberFlag } from '../../cli/flags/cluster/member.js';
import { withoutVariables } from '../../cli/flags/common/without-variable.js';
import { setExitCode } from '../../cli/exit-code.js';
import type { Failure } from '../../cli/failure.js';
import { clusterOrServersArgument } from '../../cli/flags/target/cluster.js';
import { readBackupOperands, suggestBackupFile, type BackupOperands } from '../../cli/input/backup-operands.js';
import { backupNamesOf } from '../../cli/target/backup-names.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { probeTimeoutFlag } from '../../cli/flags/common/wait.js';
import { warnIfUnprotected } from '../../cli/native-windows.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { formatDurationMs, formatSize, parseWholeNumber } from '../../runtime/text/quantities.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { formatCount } from '../../runtime/text/plural.js';

interface BackupResult extends BackupOutcome {
  readonly dryRun: boolean;
  readonly tookMs: number;
}

interface SubjectFlags extends EngineFlagValues {
  readonly verify: boolean;
  readonly member?: number;
  readonly 'allow-unconfirmed'?: boolean;
}

export default class ClusterBackup extends ClusterCommand<BackupResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override changesOnlyFiles = true;
  static override summary = 'Back up an ensemble to a file.';
  static override description = `The ensemble keeps serving clients. The backup contains the ensemble's settings and every write that was acknowledged before the command started. zkd verifies it by loading it in a temporary server. Without FILE, zkd writes ENSEMBLE-TIME.tar.gz to the current folder or to --dir.

A single argument is the FILE if it is not a valid name, or if a flag selects the target. To back up a ZooKeeper that zkd does not manage, pass --docker, --kube, --connect or the name of a remote. That needs no engine, but without a local ZooKeeper image, zkd checks only the files.`;
  static override examples = [
    { description: 'Back up to a file', command: '<%= config.bin %> cluster backup zk zk.tar.gz' },
    {
      description: 'Make a nightly backup, and keep the last seven',
      command: '<%= config.bin %> cluster backup zk --dir backups --keep 7',
    },
    { description: 'Back up a ZooKeeper on Kubernetes', command: '<%= config.bin %> cluster backup --kube prod/zk' },
    {
      description: 'Write the backup to a pipe',
      command: '<%= config.bin %> cluster backup - --no-verify | tar --list --gzip',
    },
  ];
  static override args = {
    ...clusterOrServersArgument,
    file: stringArg({ description: 'File to write, or "-" for stdout.', ignoreStdin: true }),
  };
  static override flags = {
    output: string({ char: 'o', helpValue: 'FILE', summary: 'File to write, instead of the FILE argument.' }),
    dir: string({
      helpValue: 'DIR',
      summary: 'Folder for timestamped backups. It is created if missing.',
    }),
    keep: custom<number>({
      helpValue: 'N',
      parse: async (input) => parseWholeNumber(input, 'Number of backups', 1, 1_000_000),
      summary: "Keep only the ensemble's newest N backups in --dir, and the last one before each loss of data.",
    })(),
    verify: boolean({
      env: 'ZKD_VERIFY',
      allowNo: true,
      default: true,
      summary: 'Load the backup in a temporary server. On by default.',
    }),
    ...dryRunFlag,
    ...externalServerFlags,
    ...advanced({
      ...withoutVariables(memberFlag('Copy only this member.')),
      'allow-unconfirmed': boolean({
        summary: 'If servers that zkd does not manage have no quorum, save the most complete files that it can read.',
      }),
      ...probeTimeoutFlag,
      ...ignoredYesFlag,
      ...verboseFlag,
    }),
  };

  async run(): Promise<BackupResult> {
    const startedAt = performance.now();
    const { args, flags } = await this.parse(ClusterBackup);
    const { file } = readBackupOperands(args, this.invocation);
    this.#checkArguments(file, flags);
    const subject = await this.#findSubject(flags);
    const onUnfinishedCheck = (): void => this.#reportUnfinishedCheck();
    const plan = await planBackup(
      { subject, file: file === '-' ? null : file, folder: flags.dir, keep: flags.keep },
      { signal: this.interruption(), writeStdout: (chunk) => this.output.writeFile(chunk), onUnfinishedCheck },
    );
    const outcome = await this.execute(plan);
    const tookMs = Math.round(performance.now() - startedAt);
    const result = { ...outcome, backup: shownManifest(outcome.backup), dryRun: this.isDryRun, tookMs };
    this.#warnAboutLoss(result);
    const skippedCheck = result.backup.external?.skippedCheck;
    if (skippedCheck && flags.verify) this.output.printWarning(describeSkippedCheck(skippedCheck));
    if (result.dryRun) this.#showPlan(result);
    else this.#showResult(result);
    return result;
  }

  protected override findEnsembleArgument(args: BackupOperands): string | undefined {
    return readBackupOperands(args, this.invocation).name;
  }

  protected override async toFailure(error: Error): Promise<Failure<Suggestion>> {
    return super.toFailure(suggestBackupFile(error, this.input, this.invocation));
  }

  async #findSubject(flags: SubjectFlags): Promise<BackupSubject> {
    const { verify, member, 'allow-unconfirmed': allowsUnconfirmed = false } = flags;
    const target = await this.targets.first();
    if (target.kind === 'ensemble' && allowsUnconfirmed)
      throw new ZkdError('usage', '--allow-unconfirmed requires --connect, --docker, --kube or a remote', {
        suggestions: [advice`To bring the quorum back, see ${cmd`zkd cluster status ${target.cluster}`}`],
      });
    if (target.kind === 'ensemble')
      return ensembleSubject({ name: target.cluster, verify, member }, await this.actionContext());
    const signal = this.interruption();
    const [connection, observer, { externalSubject }] = await Promise.all([
      this.targets.connect(target),
      this.output.observer(),
      loadExternalBackup(),
    ]);
    return externalSubject(
      { connection, names: backupNamesOf(target), verify, member, allowsUnconfirmed, timeoutMs: flags.timeout },
      { probe: this.context.queryServer, openEngine: () => this.engine(), observer, signal },
    );
  }

  #checkArguments(
    file: string | undefined,
    { verify, dir, keep }: { verify: boolean; dir?: string; keep?: number },
  ): void {
    if (file === '') throw new ZkdError('usage', 'FILE is empty');
    if (file !== undefined && dir !== undefined)
      throw new ZkdError('usage', 'FILE cannot be used with --dir, which generates the file name');
    if (keep !== undefined && dir === undefined) throw new ZkdError('usage', '--keep requires --dir');
    if (keep !== undefined && !verify)
      throw new ZkdError(
        'usage',
        '--keep cannot be used with --no-verify: older backups are removed only after the new one is verified',
      );
    if (file !== '-') return;
    if (this.output.isJson)
      throw new ZkdError('usage', 'A backup cannot be written to stdout with --json: pass a FILE');
    if (this.context.stdout.isTTY === true)
      throw new ZkdError('usage', 'A backup cannot be written to a terminal: pass a FILE, or redirect stdout');
  }

  #reportUnfinishedCheck(): void {
    this.output.printError('The backup was written, but its verification could not finish');
    setExitCode('partial');
  }

  #warnAboutLoss({ backup: { cluster, unacceptedLoss }, suspectedLoss }: BackupResult): void {
    if (suspectedLoss) {
      const { file, event } = suspectedLoss;
      this.output.printUrgentWarning(`Data may have been lost: ${file} is the last backup before ${event}`);
    }
    if (!unacceptedLoss) return;
    const finding = `Before this backup, ensemble "${cluster}" ${describeBackupLoss(unacceptedLoss)}`;
    const status = cmd`zkd cluster status ${cluster}`;
    this.output.printUrgentWarning(advice`${finding}. Only an older backup may have them. To recover, see ${status}`);
  }

  #showPlan({ file, removed, kept }: BackupResult): void {
    if (file === null) return this.output.printInfo(this.output.withTarget('Would write a backup to stdout'));
    this.output.summarize(`${file}: would be ${existsSync(file) ? 'replaced' : 'written'}`);
    this.output.print(removed.map((oldFile) => `would remove ${oldFile}`));
    this.output.print(kept.map((old) => `would keep ${old.file}: ${old.reason}`));
  }

  #showResult({ file, sizeBytes, backup, removed, kept, tookMs }: BackupResult): void {
    const { znodes, zxid, lastChangeAt } = backup;
    const withoutServer = backup.external ? 'files checked' : 'not verified';
    const content = znodes === null ? withoutServer : `verified, ${formatCount(znodes, 'znode')}`;
    const lastChange = `last change ${lastChangeAt ?? 'unknown'} (${zxid})`;
    const confirmation = backup.unconfirmed ? ['unconfirmed'] : [];
    const facts = [formatSize(sizeBytes), ...confirmation, content, lastChange, formatDurationMs(tookMs)].join(', ');
    if (file === null) return this.output.printInfo(`Backup of ${backup.external?.name ?? backup.cluster}: ${facts}`);
    warnIfUnprotected(this.context.platform, file, (text) => this.output.printWarning(text));
    this.output.summarize(`${file}: ${facts}`);
    this.output.print(removed.map((oldFile) => `removed ${oldFile}`));
    this.output.print(kept.map((old) => `kept ${old.file}: ${old.reason}`));
    this.output.suggestNext(cmd`zkd cluster backup inspect ${file}`);
  }
}
