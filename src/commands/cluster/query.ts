import { string as stringArg } from '@oclif/core/args';
import type { ParsedValues } from '../../cli/base/base-command.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { setExitCode } from '../../cli/exit-code.js';
import { clusterArgument } from '../../cli/flags/target/cluster.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { membersFlag } from '../../cli/flags/cluster/member.js';
import { withoutVariable } from '../../cli/flags/common/without-variable.js';
import { renderAnswers } from '../../cli/render/cluster/query.js';
import { findProbedEnsemble } from '../../cli/shared/find-probed-ensemble.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import {
  checkWord,
  describeFailure,
  findTargets,
  identifyRemainingTargets,
  isResettingWord,
  isSupportedWord,
  planQuery,
  selectTargets,
  suggestAllowingWords,
  type Ensemble,
  type MemberResponse,
} from '../../operations/top/index.js';

interface QueryResult {
  readonly word: string;
  readonly members: readonly MemberResponse[];
  /** Whether this was a dry run, in which the word is not sent. */
  readonly dryRun: boolean;
}

export default class ClusterQuery extends SessionCommand<QueryResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = ['word'];
  static override summary = 'Send a four-letter word, such as mntr, to each member.';
  static override description = `Works with any ZooKeeper, also over TLS. The response of a single server is printed unchanged. With several servers, each line starts with the name of its member. Exits with 9 if only some members respond.
crst and srst require a confirmation, because they reset counters that your monitoring may read. dump, wchc and wchp can block writes on a server with many ephemeral znodes or watches.`;
  static override examples = [
    { description: 'Show which member is the leader', command: '<%= config.bin %> cluster query srvr | grep Mode' },
    { description: 'Print the metrics of one member', command: '<%= config.bin %> cluster query mntr --member 1' },
  ];
  static override args = {
    word: stringArg({
      description: 'Word to send, such as srvr, mntr or conf. It can also follow NAME.',
      required: true,
      ignoreStdin: true,
    }),
    ...clusterArgument,
  };
  static override flags = { member: withoutVariable(membersFlag.member), ...yesFlag, ...dryRunFlag };

  /** Whether the word resets counters. */
  protected override get isChanging(): boolean {
    return isResettingWord(String(this.input['word']));
  }

  /** If both arguments are four-letter words, the first one is sent. */
  protected override async resolveOperands({ args, flags }: ParsedValues): Promise<ParsedValues> {
    const { word, name = '' } = args as { readonly word: string; readonly name?: string };
    const isNameFirst = !isSupportedWord(word) && isSupportedWord(name);
    return { args: isNameFirst ? { word: name, name: word } : args, flags };
  }

  async run(): Promise<QueryResult> {
    const { args, flags } = await this.parse(ClusterQuery);
    const { word, name } = args;
    checkWord(word, name);
    const signal = this.interruption();
    const ensemble = await unlessAborted(findProbedEnsemble(this.targets, this.sessions), signal);
    const { probe } = ensemble.connection;
    const ids = flags.member ?? [];
    let servers = await unlessAborted(findTargets(ensemble, probe, signal), signal);
    if (!ids.every((id) => servers.some((target) => target.id === id)))
      servers = await unlessAborted(
        identifyRemainingTargets(servers, ensemble.connection, { timeoutMs: flags.timeout, signal }),
        signal,
      );
    const targets = selectTargets(servers, ids);
    for (const { address } of targets.filter(({ isBalanced }) => isBalanced))
      this.output.printWarning(
        `${address} is a load balancer for several servers, and only one of them receives "${word}"`,
      );
    const warn = (text: string): void => this.output.printWarning(text);
    const members = await this.execute(planQuery({ word, targets, probe, timeoutMs: flags.timeout, signal, warn }));
    const result: QueryResult = { word, members, dryRun: this.isDryRun };
    if (result.dryRun) return result;
    if (members.every(({ answer }) => answer === null))
      throw await this.targets.explainOutage(await noResponseError(result, ensemble), await this.targets.first());
    await this.#printResponses(members);
    await this.#reportFailures(result, ensemble);
    if (word.startsWith('wch'))
      this.output.printInfo(`"${word}" does not list child watches. zk_watch_count in "mntr" includes them.`);
    if (this.isChanging) this.output.printInfo(this.output.withTarget(`Sent "${word}"`));
    return result;
  }

  async #printResponses(members: readonly MemberResponse[]): Promise<void> {
    if (this.output.isJson) return;
    if (members.length > 1) {
      this.output.print(renderAnswers(members, this.output.style.stdout));
      return;
    }
    const answer = members[0]?.answer ?? '';
    await this.output.writeFile(answer.endsWith('\n') ? answer : `${answer}\n`);
  }

  async #reportFailures(result: QueryResult, ensemble: Ensemble): Promise<void> {
    const failed = result.members.filter(({ answer }) => answer === null);
    if (failed.length === 0) return;
    setExitCode('partial');
    for (const member of failed) this.output.printError(describeFailure(member));
    for (const suggestion of await suggestFixes(result, ensemble)) this.output.suggestNext(suggestion);
  }
}

async function noResponseError(result: QueryResult, ensemble: Ensemble): Promise<ZkdError> {
  const { word, members } = result;
  const isForbidden = members.every(({ status }) => status === 'not-allowed');
  const message = [`No member responded to "${word}"`, ...members.map(describeFailure)].join('\n');
  return new ZkdError(isForbidden ? 'denied' : 'zookeeper-unavailable', message, {
    suggestions: await suggestFixes(result, ensemble),
    details: { word, members },
  });
}

async function suggestFixes({ word, members }: QueryResult, ensemble: Ensemble): Promise<Suggestion[]> {
  const statuses = members.map(({ status }) => status);
  const { own } = ensemble;
  const fixes: Suggestion[] = [];
  if (statuses.includes('not-allowed')) fixes.push(await suggestAllowingWords([word], ensemble));
  if (statuses.includes('unavailable')) fixes.push(own ? cmd`zkd cluster status ${own.name}` : cmd`zkd doctor`);
  return fixes;
}
