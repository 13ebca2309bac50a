import type { InferredFlags } from '@oclif/core/interfaces';
import { boolean, option, string } from '@oclif/core/flags';
import { SessionCommand } from '../cli/base/session-command.js';
import { setExitCode } from '../cli/exit-code.js';
import { adminFlag } from '../cli/flags/target/session.js';
import { renderMetrics } from '../cli/render/doctor/doctor-metrics.js';
import {
  renderChecks,
  renderConclusion,
  renderOutage,
  renderResults,
  renderSummary,
} from '../cli/render/doctor/doctor.js';
import { inTimeZone } from '../cli/render/doctor/message-groups.js';
import { findManagedEnsemble } from '../cli/target/managed-ensemble.js';
import {
  affectsExitCode,
  examine,
  examineProject,
  examineSavedLogs,
  createReport,
  reportEngineFailure,
  mapAdvice,
  type Conclusion,
  type Report,
  type CheckResult,
  type Facts,
  type SavedLogs,
} from '../operations/doctor/index.js';
import { mentionIgnoredInput } from '../cli/input/ignored-input.js';
import { ZkdError } from '../errors.js';
import type { ExitCodeName } from '../exit-codes.js';
import { waitAtMost } from '../runtime/async/wait-at-most.js';
import { ignoreError } from '../runtime/ignore-error.js';
import { unlessAborted } from '../runtime/process/interruption.js';
import { TARGET_FLAGS } from '../cli/flags/target/names.js';
import { clusterOrServersArgument } from '../cli/flags/target/cluster.js';
import { logSinceFlag } from '../cli/flags/common/log-since.js';

interface DoctorResult {
  readonly conclusion: Conclusion<string>;
  readonly checks: readonly CheckResult<string>[];
  readonly notes: readonly string[];
}

type ManagedEnsemble = NonNullable<Awaited<ReturnType<typeof findManagedEnsemble>>>;

/** The result of examining the running servers. */
interface Examination {
  readonly facts?: Facts;
  /** The report if the engine has failed before the servers were found. */
  readonly failure?: Report;
  /** The name of the ensemble, or its connection string. */
  readonly ensemble?: string;
  readonly own?: ManagedEnsemble;
}

const CLEAN_UP_MS = 5000;

const toFailedExamination = (error: unknown): Examination => ({ failure: reportEngineFailure(error) });

/** Healthy servers say nothing about the services that use them. */
async function addServicesStep(report: Report, { name, engine }: ManagedEnsemble): Promise<Report> {
  const { conclusion } = report;
  if (conclusion.state !== 'healthy') return report;
  const { suggestServicesStatus } = await import('../cli/shared/suggest-services-status.js');
  const nextSteps = [...conclusion.nextSteps, ...(await suggestServicesStatus(name, engine))];
  return { ...report, conclusion: { ...conclusion, nextSteps } };
}

type DoctorFlags = InferredFlags<typeof Doctor.flags & typeof Doctor.baseFlags>;

export default class Doctor extends SessionCommand<DoctorResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'negative',
    'denied',
    'refused',
  ];
  static override summary = 'Find out what is wrong with any ZooKeeper.';
  static override description = `Checks the quorum, logs, disks, memory, load, clients and security, and reports the state, the cause and the next step. It changes no znode. Through a tunnel or --kube, it also finds the members that you have not named. Exits with 10 if a check fails.
A check that needs more access is reported as "unknown", with a way to enable it. With --log, zkd reads saved logs instead, and queries servers only if you also pass NAME, --connect, --cluster, --docker or --kube.`;
  static override examples = [
    {
      description: 'Check the only ensemble on this engine, or the one in ZKD_CONNECT',
      command: '<%= config.bin %> doctor',
    },
    {
      description: 'Check any server, including all of its znodes',
      command: '<%= config.bin %> doctor --connect 127.0.0.1:2181 --deep',
    },
    { description: 'Find the cause of a failure in a saved log', command: '<%= config.bin %> doctor --log zk-0.log' },
    { description: 'Print metrics for Prometheus', command: '<%= config.bin %> doctor --output prometheus' },
  ];
  static override args = clusterOrServersArgument;
  static override flags = {
    deep: boolean({ summary: 'Also read and check all znodes.' }),
    log: string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'FILE',
      summary: 'Read a saved log of a server or client, or - for stdin. Can be repeated.',
    }),
    ...logSinceFlag,
    all: boolean({ summary: 'Show every check and log message.' }),
    strict: boolean({ summary: 'Exit with 10 for warnings, too.' }),
    output: option({
      options: ['text', 'prometheus'] as const,
      char: 'o',
      default: 'text',
      summary: 'Output format.',
    })(),
    ...adminFlag,
  };

  async run(): Promise<DoctorResult> {
    const { args, flags } = await this.parse(Doctor);
    if (flags.log === undefined)
      await mentionIgnoredInput(this.context.stdin, this.output, 'To examine the log in it, pass --log -');
    const savedLogs = await examineSavedLogs(flags.log ?? [], this.context.stdin, flags.since);
    // With --log, ignore an ensemble that only an environment variable selects. It is usually a local one, unrelated to
    // the log.
    const queriesServers =
      flags.log === undefined || args.name !== undefined || TARGET_FLAGS.some(this.invocation.isExplicit);
    if (!queriesServers) this.#rejectServerFlags();
    const {
      facts,
      failure,
      own,
      ensemble = '',
    } = queriesServers ? await this.#examineServers(flags, savedLogs).catch(toFailedExamination) : {};
    const examined = failure ?? createReport(facts, savedLogs);
    const completed = own && flags.output === 'text' ? await addServicesStep(examined, own) : examined;
    const report = mapAdvice(completed, (fixes) => this.output.suggestions.render(fixes));
    const { conclusion, checks, notes } = report;
    // Servers that zkd could not query must not appear as down in the metrics.
    const servers = facts && !facts.portDenial ? facts.servers : [];
    if (flags.output === 'prometheus') this.output.print(renderMetrics(checks, servers, ensemble));
    else this.#printReport(inTimeZone(report, savedLogs.utcOffsetMs), flags, queriesServers);
    const hasFailed = checks
      .filter(affectsExitCode)
      .some(({ status }) => status === 'fail' || (flags.strict && status === 'warn'));
    if (hasFailed) {
      setExitCode('negative');
      this.output.explainNegativeJson(
        `A check has failed: ${conclusion.summary}`,
        conclusion.causes,
        conclusion.nextSteps,
      );
    }
    return { conclusion, checks, notes };
  }

  #printReport(report: Report<string>, flags: DoctorFlags, queriesServers: boolean): void {
    const conclusion = renderConclusion(report.conclusion, this.output.style.stdout);
    this.output.printReport([
      ...conclusion,
      '',
      ...this.#renderDetails(report, flags, queriesServers),
      ...report.notes,
    ]);
  }

  #renderDetails(report: Report<string>, { all }: DoctorFlags, queriesServers: boolean): string[] {
    const style = this.output.style.stdout;
    const isTerminal = this.context.stdout.isTTY === true;
    if (all) return renderChecks(report.checks, style);
    if (isTerminal && report.urgentChecks) return renderOutage(report, style);
    if (isTerminal && queriesServers) return renderSummary(report.checks, style);
    return renderResults(report.checks, queriesServers, style);
  }

  #rejectServerFlags(): void {
    const name = ['deep', 'admin-url'].find((flag) => this.invocation.isExplicit(flag));
    if (name) throw new ZkdError('usage', `With --log, --${name} requires --connect, --cluster, --docker or --kube`);
  }

  async #examineServers(flags: DoctorFlags, savedLogs: SavedLogs): Promise<Examination> {
    const signal = this.interruption();
    const inspectorOptions = this.lookups.inspectorOptions('The containers of the servers are not checked');
    const own = await findManagedEnsemble(this.targets);
    const connection = await this.sessions.connection();
    const request = {
      ...inspectorOptions,
      connection,
      own,
      signal,
      probe: this.context.queryServer,
      treeObserver: flags.deep ? this.sessions.walkObserver : undefined,
    };
    const facts = await unlessAborted(examine(request), signal);
    const ensemble = own?.name ?? connection.name;
    if (facts.portDenial) setExitCode('denied');
    const isReport = flags.output !== 'prometheus';
    const { route } = await this.targets.first();
    const examination = examineProject(facts, {
      ...request,
      readsApplications: isReport && route?.kind === 'docker' && route.found.kind !== 'container',
      searchesEarlierData: isReport,
      savedClients: savedLogs.clients,
    });
    try {
      return { facts: await unlessAborted(examination, signal), ensemble, own };
    } finally {
      // After an interruption, the search still has to remove its container.
      await waitAtMost(CLEAN_UP_MS, examination).catch(ignoreError('The first error is reported'));
    }
  }
}
