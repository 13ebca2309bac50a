/** Collects the facts around the servers: the logs of their project's applications, and the data of earlier servers. */
import { FailedReads } from '../../../runtime/failed-reads.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import {
  findDataClue,
  readProjectLogs,
  reportsLostData,
  type ClientLog,
  type ClientProblem,
  type ProjectLogs,
} from '../../../servers/client-log/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { searchEarlierData, type EarlierData } from '../../data/index.js';
import type { DoctorRequest } from '../examine/request.js';
import type { Facts } from '../facts.js';
import { labelOf } from '../members.js';
import { findLostLogs } from '../replaced-logs.js';
import { lookUpClaims } from './claims.js';
import { listProjectClients } from './clients.js';
import { listLossReports } from './lasting-failures.js';
import { hasLiveClue, reachLiveTree, type LiveTree } from './live-tree.js';
import { examineNewData, findDataStart } from './new-data.js';
import { TreeOutline, type Candidate, type EarlierDataFacts, type ReportedClue } from './tree-outline.js';

interface ProjectRequest extends DoctorRequest {
  /** Whether the user has selected a compose project or one of its services. */
  readonly readsApplications: boolean;
  readonly searchesEarlierData: boolean;
  readonly savedClients: readonly ClientLog[];
}

interface LossReport {
  readonly reporter: string;
  readonly problem: ClientProblem;
}

/** The limit for each voter. Each attempt with "down" and "up" leaves one more candidate. */
const MAX_CANDIDATES = 12;
const MAX_COMPARED_ZNODES = 20;

export async function examineProject(servers: Facts, request: ProjectRequest): Promise<Facts> {
  const reads = new FailedReads();
  const live = reachLiveTree(servers, request);
  const project = request.readsApplications
    ? await reads.tolerate(readApplications(servers, live), undefined)
    : undefined;
  const claims = await lookUpClaims({ ...servers, project }, live);
  const facts = { ...servers, project, claims, failedReads: [...(servers.failedReads ?? []), ...reads.messages] };
  const reports = [
    ...listProjectClients(facts).flatMap((client) =>
      listLossReports(client, facts).map((problem) => ({ problem, reporter: `the service ${client.compose.service}` })),
    ),
    ...request.savedClients.flatMap(({ name, analysis }) =>
      analysis.problems.filter(reportsLostData).map((problem) => ({ problem, reporter: `the client in ${name}` })),
    ),
  ];
  const sinceMs = request.searchesEarlierData ? findDataStart(facts) : undefined;
  if (sinceMs === undefined) return facts;
  const clues = selectClues(reports);
  // Lost logs were written after the first start on the snapshots, which the servers still have.
  const beforeMs = findLostLogs(facts)?.sinceMs ?? sinceMs;
  return {
    ...facts,
    earlierData: clues.length > 0 ? await examineEarlierData(facts, beforeMs, clues, live) : undefined,
    newData: await examineNewData(facts, { sinceMs, isLossReported: reports.length > 0 }, live),
  };
}

async function readApplications({ servers }: Facts, live: LiveTree): Promise<ProjectLogs | undefined> {
  const [project] = servers.flatMap(({ runtime }) => runtime?.container?.compose?.project ?? []);
  if (project === undefined) return undefined;
  return live.queryEngine((engine) => readProjectLogs(engine, { ...live, project, servers: servers.map(labelOf) }));
}

function selectClues(reports: readonly LossReport[]): ReportedClue[] {
  const clues = reports.flatMap(({ problem, reporter }) => {
    const clue = findDataClue(problem);
    return clue ? { ...clue, reporter } : [];
  });
  const unique = clues.filter(({ isUnique }) => isUnique);
  return unique.length > 0 ? unique : clues;
}

async function examineEarlierData(
  { servers, voters }: Facts,
  beforeMs: number,
  clues: readonly ReportedClue[],
  { queryEngine, withSession, limitMs, signal }: LiveTree,
): Promise<EarlierDataFacts> {
  const request = {
    containers: servers.map(labelOf),
    beforeMs,
    maxCandidates: voters * MAX_CANDIDATES,
    limitMs,
    createVisitor: () => new TreeOutline(clues),
    isMatch: ({ matches }: TreeOutline) => [...matches.values()].some(({ isUnique }) => isUnique),
    signal,
  };
  const search = await queryEngine((engine) =>
    searchEarlierData(engine, request).catch(ignoreError('The search counts as cut short')),
  );
  const found = search?.found.filter(({ visitor }) => visitor.matches.size > 0) ?? [];
  const compareAll = (session: ZooKeeperSession): Promise<Candidate[][]> =>
    Promise.all(found.map((data) => compareWithServers(data, session)));
  const compared = found.length > 0 ? await withSession(compareAll) : undefined;
  return {
    candidates: compared?.flat() ?? [],
    unmatchedClues: found.length > 0 ? [] : clues,
    isCutShort: search?.isCutShort ?? true,
  };
}

/** Returns no candidate if the servers continue that data, because a log may be older than the recovery. */
async function compareWithServers(data: EarlierData<TreeOutline>, session: ZooKeeperSession): Promise<Candidate[]> {
  const topLevel = [...data.visitor.topLevel].slice(0, MAX_COMPARED_ZNODES);
  const stats = await Promise.all(
    topLevel.map(([path]) => session.exists(path).catch(ignoreError('An ACL may hide it'))),
  );
  if (topLevel.some(([, createdMs], index) => Date.parse(stats[index]?.ctime ?? '') === createdMs)) return [];
  for (const [path, clue] of data.visitor.matches)
    if (!(await hasLiveClue(path, clue, session))) return [{ ...data, evidence: clue }];
  return [];
}
