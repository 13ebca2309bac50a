/** Finds the applications that lose their own data if a restore replaces the data in their ZooKeeper. */
import {
  ApplicationCensus,
  applicationsNamed,
  describeSetback,
  describeUnknownSetback,
  findLiveProcesses,
  runningApplicationError,
  STOP_ANY_APPLICATION,
  type LiveProcess,
} from '../../applications/index.js';
import type { ActionContext } from '../../action-context.js';
import { readEphemeralPaths, type RestoreTarget } from '../../cluster/index.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import type { ChangePlan } from '../../runtime/change.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { FOLDERS } from '../../zookeeper/files/index.js';
import { loadData, openData, type DataSource } from '../data/index.js';
import type { RestorePlan } from './plan-restore.js';
import type { NamedRequest } from './restore-request.js';

/** The faults of the replaced data are not those of the restored data, so they are not reported with them. */
const SILENT: StepObserver = { start() {}, end() {}, update() {}, warn() {} };

/** The description of a danger, and a running process that it concerns. */
interface Finding {
  readonly text: Suggestion;
  readonly liveProcess?: LiveProcess | undefined;
}

/** Returns a warning for each endangered application, or a rejection if it is running and `force` is not set. */
export async function reviewApplications(
  request: NamedRequest,
  plan: RestorePlan,
  target: RestoreTarget,
  context: ActionContext,
): Promise<Required<Pick<ChangePlan<unknown>, 'warnings' | 'rejections'>>> {
  const findings = await listFindings(request, plan, target, context);
  const isAccepted = ({ liveProcess }: Finding): boolean => !liveProcess || request.force === true;
  const refused = findings.filter((finding) => !isAccepted(finding));
  return {
    warnings: findings.filter(isAccepted).map(({ text }) => text),
    rejections: refused.flatMap(({ text, liveProcess }) =>
      liveProcess ? runningApplicationError(String(text), liveProcess) : [],
    ),
  };
}

async function listFindings(
  request: NamedRequest,
  { state, backup }: RestorePlan,
  target: RestoreTarget,
  context: ActionContext,
): Promise<Finding[]> {
  const restored = state.visitor.census;
  // An unfinished restore may already have removed the members, but their clients are still waiting for them.
  if (target.exists || (target.earlier && request.replace)) return compareWithEnsemble(request.name, restored, context);
  if (!mayGetFormerClients(request, backup.cluster)) return [];
  return restored.applications.map((application) => ({ text: describeUnknownSetback(application) }));
}

/** A new ensemble with another name gets other ports than the original, unless the user chooses them. */
function mayGetFormerClients({ name, settings }: NamedRequest, original: string): boolean {
  const { clientPort } = settings({});
  return clientPort === undefined ? name === original : clientPort !== 'auto';
}

/**
 * Reads the current data only if something points to an application. The restored data alone is not enough, because it
 * may be older than the application. Nor are the current clients, because the application may have been stopped.
 */
async function compareWithEnsemble(
  name: string,
  restored: ApplicationCensus,
  context: ActionContext,
): Promise<Finding[]> {
  const ignoreFailure = ignoreError('A restore does not need the current data', {
    only: () => !context.signal.aborted,
  });
  const ephemeralPaths = await readEphemeralPaths(name, context).catch(ignoreFailure);
  const processes = findLiveProcesses(ephemeralPaths ?? []);
  const connected = processes.map(({ application }) => application);
  const applications = applicationsNamed([...connected, ...restored.applications].map((each) => each.name));
  if (applications.length === 0) return ephemeralPaths ? [] : [{ text: STOP_ANY_APPLICATION }];
  const current = await takeCensusOfEnsemble(name, context).catch(ignoreFailure);
  if (current)
    return restored.findDangers(current, processes).map((danger) => ({ ...danger, text: describeSetback(danger) }));
  return applications.map((application) => ({
    text: describeUnknownSetback(application),
    liveProcess: processes.find((process) => process.application === application),
  }));
}

function takeCensusOfEnsemble(name: string, context: ActionContext): Promise<ApplicationCensus> {
  return withCleanUp(async (defer) => {
    const sourceContext = { ...context, observer: SILENT, defer, openEngine: async () => context.engine };
    const { source } = await openData({ cluster: name }, FOLDERS, sourceContext);
    return takeCensus(source, context.signal);
  });
}

/** Reads the applications' znodes from the data that a restore or a rescue replaces. Rejects if it is incomplete. */
export async function takeCensus(source: DataSource, signal: AbortSignal): Promise<ApplicationCensus> {
  const createCensus = (): ApplicationCensus => new ApplicationCensus();
  const { visitor } = await loadData(source, { acceptDataLoss: false }, createCensus, { observer: SILENT, signal });
  return visitor;
}
