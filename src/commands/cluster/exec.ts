import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { childFlags } from '../../cli/flags/common/child.js';
import { execFlags } from '../../cli/flags/common/exec.js';
import { clusterArgument } from '../../cli/flags/target/cluster.js';
import { memberFlag } from '../../cli/flags/cluster/member.js';
import { runInMember, type ExecResult } from '../../cli/shared/run-in-container.js';
import { adaptCommand, findExecTarget } from '../../cluster/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

export default class ClusterExec extends ClusterCommand<ExecResult> {
  static override baseFlags = { ...ClusterCommand.baseFlags, ...childFlags };
  static override takesChild = true;
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'refused'];
  static override changes = true;
  static override summary = "Run a command in a member's container.";
  static override usage = 'cluster exec [NAME] [--member ID] -- COMMAND...';
  static override description =
    'Works like "docker exec", but also forwards signals and piped input to the command. Exits with the exit code of the command. A zkCli.sh without -server is connected to the member.';
  static override examples = [
    {
      description: 'List the data files of a member',
      command: '<%= config.bin %> cluster exec zk --member 1 -- ls -l /data',
    },
    {
      description: 'Pipe input to a command',
      command: 'echo ruok | <%= config.bin %> cluster exec zk --member 2 -- cat',
    },
  ];
  static override args = clusterArgument;
  static override flags = {
    ...memberFlag('Member to use. Required if there are several.'),
    ...execFlags("the server's user"),
  };

  protected override get runsUserProgram(): boolean {
    return true;
  }

  async run(): Promise<ExecResult> {
    const parsed = await this.parse(ClusterExec);
    const { flags } = parsed;
    await this.childReport.open(flags.result);
    const nameArgument = parsed.args.name === undefined ? [] : [parsed.args.name];
    const command = this.invocation.requireChild(cmd`zkd cluster exec ${nameArgument} --member 1 -- ls /data`);
    const name = await this.clusterName(parsed);
    const target = await findExecTarget(await this.engine(), name, flags.member);
    const adapted = adaptCommand(command, target);
    if (adapted.warning !== undefined) this.output.printWarning(adapted.warning);
    const request = {
      cluster: name,
      command: adapted.command,
      user: flags.user,
      tty: flags.tty,
      input: flags.interactive,
    };
    const { context, output, childReport } = this;
    const result = await runInMember(target, request, { context, output, childReport });
    if (result.startError !== null) await this.#suggestQuery(command[0], result);
    return result;
  }

  async #suggestQuery(program: string, { cluster, member }: ExecResult): Promise<void> {
    const { isSupportedWord } = await import('../../operations/top/index.js');
    if (!isSupportedWord(program)) return;
    const query = cmd`zkd cluster query ${program} ${cluster} --member ${member}`;
    this.output.printWarning(advice`"${program}" is a four-letter word, not a program. To send it, run: ${query}`);
  }
}
