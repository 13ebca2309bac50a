import { boolean, string } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { checkReportFile, withJunitReport } from '../../cli/drill-report.js';
import { clusterArgument } from '../../cli/flags/cluster.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/confirm.js';
import { repeatedValues } from '../../cli/flags/repeated.js';
import { timeoutFlag } from '../../cli/flags/wait.js';
import { verboseFlag } from '../../cli/flags/verbose.js';
import { renderDrill } from '../../cli/render/drill.js';
import { chooseScenarios, planDrill, type DrillProgress, type DrillResult } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { durationFlag } from '../../cli/flags/duration.js';

export default class ClusterDrill extends ClusterCommand<DrillResult> {
  static override takesChild = true;
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'timeout',
    'negative',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Run failure scenarios, and report outages and lost writes.';
  static override usage = 'cluster drill NAME [-- COMMAND...]';
  static override description = `For each scenario: starts the command, waits for its session (up to --timeout), causes the fault, holds it, heals, and waits for the command. Meanwhile zkd writes through each member below /zkd-drill, and then reads back from each.
Scenarios: kill-, pause- and isolate- with leader, follower or majority, and expire.
The command gets the variables of "cluster env", and ZKD_DRILL_SCENARIO. The file that ZKD_DRILL_HEALED names appears after the healing. The command's output goes to stderr.
Exit 10 if a write is lost, the ensemble does not become whole, the command fails, no application session existed during a fault, an outage is longer than --max-outage, or no scenario can be run.`;
  static override examples = [
    {
      description: 'How long does an election take?',
      command: '<%= config.bin %> cluster drill zk --scenario kill-leader --hold 2s --yes',
    },
    {
      description: 'With a test, and a report for CI',
      command:
        '<%= config.bin %> cluster drill zk --scenario pause-follower --hold 2s --junit drill.xml --yes -- make test',
    },
  ];
  static override args = clusterArgument;
  static override flags = {
    scenario: string({
      env: 'ZKD_SCENARIO',
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'NAME,...',
      summary: 'Run these, in this order; can be repeated. [default: six of them, and expire with a command]',
    }),
    hold: durationFlag({ summary: 'How long each fault lasts. [default: 10 ticks]' }),
    'max-outage': durationFlag({
      env: 'ZKD_MAX_OUTAGE',
      summary: 'Fail if no write succeeds for longer. Where a fault takes the quorum, this counts from its end.',
    }),
    'wait-ready': boolean({
      summary: 'Start each fault when the command creates the file $ZKD_DRILL_READY, not when it has a session.',
    }),
    junit: string({ env: 'ZKD_JUNIT', helpValue: 'FILE', summary: 'Write a report as JUnit XML.' }),
    ...timeoutFlag({ default: '2m' }),
    ...dryRunFlag,
    ...yesFlag,
    ...verboseFlag,
  };

  async run(): Promise<DrillResult> {
    const parsed = await this.parse(ClusterDrill);
    const { flags } = parsed;
    const name = this.requireClusterName(parsed);
    const testedCommand = this.childCommand(flags);
    const waitsForReady = flags['wait-ready'];
    if (waitsForReady && testedCommand === undefined)
      throw new ZkdError('usage', '--wait-ready requires a command after "--"');
    const scenarios = chooseScenarios(
      repeatedValues(flags.scenario).flatMap((names) => names.split(',')),
      testedCommand !== undefined,
    );
    const limits = { faultDurationMs: flags.hold, maxOutageMs: flags['max-outage'], timeoutMs: flags.timeout };
    const { junit } = flags;
    if (junit !== undefined) await checkReportFile(junit);
    const context = { ...(await this.upContext(flags)), openSession: this.context.openSession };
    const plan = await planDrill({ name, scenarios, testedCommand, waitsForReady, ...limits }, context);
    const names = scenarios.map((scenario) => scenario.name);
    const drill = async (onProgress?: DrillProgress): Promise<DrillResult> => {
      const finished = await plan.apply(onProgress);
      this.printReport(renderDrill(finished, this.layout));
      return finished;
    };
    const apply = () => (junit === undefined ? drill() : withJunitReport(junit, { cluster: name, names }, drill));
    const result = await this.execute({ ...plan, apply });
    if (result.dryRun) {
      this.summarize(`Would run: ${names.join(', ')}`);
      if (junit !== undefined) this.print(`${junit}: would be written`);
      return result;
    }
    if (!result.passed) this.setExitCode('negative');
    this.suggestNext(cmd`zkd cluster trace ${name}`);
    return result;
  }
}
