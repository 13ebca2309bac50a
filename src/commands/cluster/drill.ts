import { boolean, string } from '@oclif/core/flags';
import { ClusterCommand } from '../../cli/base/cluster-command.js';
import { checkReportFile, replaceOldJunitReport, withJunitReport } from '../../cli/drill-report.js';
import type { Failure } from '../../cli/failure.js';
import { findRawValue } from '../../cli/input/raw-value.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';
import { setExitCode } from '../../cli/exit-code.js';
import { requiredClusterArgument } from '../../cli/flags/target/cluster.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import { timeoutFlag } from '../../cli/flags/common/wait.js';
import { verboseFlag } from '../../cli/flags/common/verbose.js';
import { renderDrill } from '../../cli/render/cluster/drill.js';
import { readChildCommand } from '../../cli/shared/child-command.js';
import { chooseScenarios, planDrill, type DrillProgress, type DrillResult } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { durationFlag } from '../../cli/flags/common/duration.js';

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
  static override description = `Pauses, isolates and kills members, one scenario at a time, while zkd writes through every member. Exits with 10 if a scenario fails, for example because an acknowledged write was lost. Do not run it on an ensemble that is in use.
A COMMAND runs once per scenario, with the variables of "cluster env". It must stay connected until the file $ZKD_DRILL_HEALED exists, and then exit with 0.`;
  static override examples = [
    { description: 'Run the default scenarios', command: '<%= config.bin %> cluster drill zk --yes' },
    {
      description: 'Measure how long an election takes',
      command: '<%= config.bin %> cluster drill zk --scenario kill-leader --hold 2s --yes',
    },
    {
      description: 'Run a test that stays connected during a fault',
      command: '<%= config.bin %> cluster drill zk --scenario pause-follower --hold 2s --yes -- ./my-test',
    },
  ];
  static override args = requiredClusterArgument;
  static override flags = {
    scenario: string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'NAME,...',
      summary:
        'Scenarios to run, in order: expire, or kill-, pause- or isolate- followed by leader, follower or majority. Can be repeated.',
    }),
    hold: durationFlag({ summary: 'How long each fault lasts. [default: 10 ticks]' }),
    'max-outage': durationFlag({ env: 'ZKD_MAX_OUTAGE', summary: 'Fail if no write succeeds for longer than this.' }),
    junit: string({ env: 'ZKD_JUNIT', helpValue: 'FILE', summary: 'Write a JUnit XML report to this file.' }),
    ...yesFlag,
    ...advanced({
      'wait-ready': boolean({
        summary: 'Start each fault when the command creates the file $ZKD_DRILL_READY, not when it opens a session.',
      }),
      ...timeoutFlag({ default: '2m' }),
      ...dryRunFlag,
      ...verboseFlag,
    }),
  };

  /** The name of the ensemble in the report. */
  #reportedName = 'NAME';
  #hasStarted = false;

  async run(): Promise<DrillResult> {
    const parsed = await this.parse(ClusterDrill);
    const { flags } = parsed;
    const name = this.requireClusterName(parsed);
    this.#reportedName = name;
    const child = readChildCommand(flags, this.invocation, this.output, this.context);
    const warn = (text: string): void => this.output.printWarning(text);
    const testedCommand = child && { ...child, startWatchdog: () => this.context.startWatchdog(warn) };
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
    if (junit !== undefined && !this.isDryRun) await replaceOldJunitReport(junit, name);
    const context = { ...(await this.upContext()), openSession: this.context.openSession };
    const plan = await planDrill({ name, scenarios, testedCommand, waitsForReady, ...limits }, context);
    const names = scenarios.map((scenario) => scenario.name);
    const drill = async (onProgress?: DrillProgress): Promise<DrillResult> => {
      this.#hasStarted = true;
      const finished = await plan.apply(onProgress);
      this.output.printReport(renderDrill(finished, this.output.layout));
      return finished;
    };
    const apply = () => (junit === undefined ? drill() : withJunitReport(junit, { cluster: name, names }, drill));
    const result = await this.execute({ ...plan, apply });
    if (result.dryRun) {
      this.output.summarize(`Would run: ${names.join(', ')}`);
      if (junit !== undefined) this.output.print(`${junit}: would be written`);
      return result;
    }
    if (!result.passed) setExitCode('negative');
    if (!plan.isTemporary) this.output.suggestNext(cmd`zkd cluster trace ${name}`);
    return result;
  }

  protected override async replaceOldReport({ message }: Failure): Promise<void> {
    const { env } = this.context;
    const file = findRawValue(this.argv, 'junit') ?? env['ZKD_JUNIT'];
    const isDryRun = this.invocation.isExplicit('dry-run') || parseBoolean(env['ZKD_DRY_RUN'] ?? '') === true;
    if (file && !isDryRun && !this.#hasStarted) await replaceOldJunitReport(file, this.#reportedName, message);
  }
}
