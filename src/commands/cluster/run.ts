import { string } from '@oclif/core/flags';
import { UpCommand } from '../../cli/base/up-command.js';
import { generateRunName, withEnsemble, type UpResult } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { ChildOptions } from '../../runtime/process/run-child.js';
import { runInForeground } from '../../runtime/process/run-in-foreground.js';

const replaceHost = { ...UpCommand.flags['replace-host'], hidden: true };

export default class ClusterRun extends UpCommand {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'timeout', 'refused'];
  static override takesChild = true;
  static override changes = true;
  static override summary = 'Create and start a new ensemble, or one for the time of a command.';
  static override usage = 'cluster run [NAME] [-- COMMAND...]';
  static override description = `Works like "cluster up", but fails if an ensemble of that name, or data volumes kept from one, exist already (exit 4).
Waits until the ensemble is ready. If the command fails or is stopped with Ctrl-C, it removes what it has created.
With a COMMAND, the ensemble gets a name and ports of its own, unless you give them; ZKD_CLUSTER does not name it. The command runs with the variables of "cluster env" and gets zkd's signals. Then the ensemble and its data are removed, and zkd ends with the command's exit code. What a killed run has left is removed by the next one.
With --secure, the command also gets the files of a user: the variables of zkd.env, and their folder in ZKD_USER_FILES.`;
  static override examples = [
    {
      description: 'A CI step, with the logs after a failure',
      command: '<%= config.bin %> cluster run --size 1 --logs zk-logs -- make test',
    },
    {
      description: 'A temporary ensemble for a test run',
      command: '<%= config.bin %> cluster run ci --ephemeral --client-port auto',
    },
    {
      description: 'Five voting members and two observers',
      command: '<%= config.bin %> cluster run big --size 5 --observers 2',
    },
  ];
  static override args = UpCommand.args;
  static override flags = {
    ...UpCommand.flags,
    'replace-host': replaceHost,
    logs: string({
      env: 'ZKD_LOGS',
      helpValue: 'DIR',
      summary: 'With a COMMAND: export the logs into this folder after a failure.',
    }),
  };
  protected readonly mode = 'run';

  protected override get exitsAsChild(): boolean {
    return this.hasChildSeparator;
  }

  async run(): Promise<UpResult> {
    const { args, flags } = await this.parse(ClusterRun);
    const child = this.childCommand(flags);
    if (this.isExplicit('logs') && !(child && flags.logs))
      throw new ZkdError('usage', '--logs requires a folder, and a command after "--"');
    if (!child) return this.bringUp({ args, flags });
    const cluster = this.isExplicit('cluster') ? flags.cluster : undefined;
    const request = await this.buildRequest({ args, flags: { ...flags, cluster } }, generateRunName());
    const result = await withEnsemble({ ...request, logs: flags.logs }, await this.upContext(flags), (environment) =>
      this.#runChild({ ...child, env: { ...child.env, ...environment } }),
    );
    if (request.dryRun) this.printResult(request, result);
    return result;
  }

  async #runChild(child: ChildOptions): Promise<boolean> {
    this.handOverSignals();

    this.childReport.isStarted = true;
    const { exitCode, startError } = await runInForeground({
      ...child,
      hasOwnGroup: this.context.stdin.isTTY !== true,
    });
    // Handle signals in zkd again. Otherwise one more signal would kill zkd before it has removed the ensemble.
    this.interruption();
    if (startError !== null) this.printError(`Cannot run ${JSON.stringify(child.command[0])}: ${startError}`);
    await this.childReport.exitAsChild({ source: 'child', code: exitCode });
    return exitCode === 0;
  }
}
