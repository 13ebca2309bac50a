/** Assembles a runbook. Every name and path is a quoted value at its top, and the code below is always the same. */
import { ZkdError } from '../../errors.js';
import { escapeLine, formatJson } from '../../runtime/text/encode-text.js';
import { buildDataCommands } from './data-commands.js';
import { formatPlan } from './format-plan.js';
import { formatBranchName } from '../../zookeeper/files/index.js';
import type { Recovery, Rescue, RunbookRemote, RunbookRequest } from './request.js';
import CHECKS from './script/checks.sh';
import COMPRESSION from './script/compression.sh';
import FILES from './script/files.sh';
import ON_SERVER from './script/on-server.sh';
import STEPS from './script/steps.sh';
import UTILITIES from './script/utilities.sh';
import { assign, type Site } from './site.js';
import { foldersOf, idOf, type Survey } from './survey.js';

type ScriptRequest = Omit<RunbookRequest, 'connection' | 'route' | 'file'>;

const toRunbookCode = (code: string): string => code.replaceAll(/^#!.*\n/gm, '').replaceAll(/^( *)## /gm, '$1# ');

export function formatScript(request: ScriptRequest, survey: Survey, site: Site): string {
  const { recovery, targetName } = request;
  const id = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const commands = buildDataCommands(recovery, survey);
  return [
    '#!/usr/bin/env bash',
    ...formatPlan(request, site, id),
    'set -euo pipefail',
    '',
    ...site.variables,
    '',
    ...formatServers(recovery, survey, site),
    '',
    '# WORK gets the copies, the prepared data and the progress. Keep it until the script has finished.',
    assign('ID', id),
    assign('BASE', process.cwd()),
    'WORK=$BASE/zkd-recovery-$ID',
    '',
    assign('ZKD', request.program),
    assign('TARGET', request.targetFlags),
    assign('TARGET_NAME', escapeLine(targetName)),
    ...formatRemote(request.remote),
    assign('RESUMPTIONS', (site.resumptions ?? []).map((text) => escapeLine(String(text))).join('\n')),
    assign('REQUEST', commands.request),
    assign('UNPACK', commands.unpack),
    assign('COPIES_FLAG', commands.copiesFlag),
    '',
    ...[STEPS, CHECKS, FILES, COMPRESSION, UTILITIES, site.functions, ON_SERVER].map(toRunbookCode),
    'main "$@"',
    '',
  ].join('\n');
}

function formatRemote(remote: RunbookRemote | undefined): string[] {
  // These are the lines that `remote ls --json` prints.
  const lines = formatJson(remote?.settings ?? {}, 2)
    .split('\n')
    .slice(1, -1);
  return [
    assign('REMOTE', remote?.name ?? ''),
    assign(
      'REMOTE_SETTINGS',
      lines.map((line) => line.trim().replace(/,$/, '')),
    ),
    assign('ANSWER', remote?.isProtected ? remote.name : 'yes'),
  ];
}

function formatServers(recovery: Recovery, survey: Survey, { names, volumes }: Site): string[] {
  const { servers } = survey;
  const folders = servers.map((server) => foldersOf(server, survey));
  const ids = servers.map((server, index) => idOf(server, names[index] ?? '', survey));
  const isStandalone = servers.length === 1 && servers.every(({ copy, members }) => copy && !members);
  const unknownId = isStandalone ? 'none' : '';
  const { fromMember, fromBranch }: Partial<Rescue> = recovery.kind === 'rescue' ? recovery : {};
  if (fromMember !== undefined && !ids.includes(fromMember))
    throw new ZkdError('not-found', `None of the servers is known to be member ${fromMember}`);
  return [
    "# The dataDir and the dataLogDir of each server, which may be the same. If all are '', step 3 looks for them.",
    assign('SERVERS', names),
    assign(
      'DATA_DIRS',
      folders.map(([data = '']) => data),
    ),
    assign(
      'LOG_DIRS',
      folders.map(([, datalog = '']) => datalog),
    ),
    assign('VOLUMES', [...new Set(volumes)]),
    '# An id is needed only if the server has lost its myid.',
    assign(
      'IDS',
      ids.map((id) => String(id ?? unknownId)),
    ),
    assign(
      'CHOICE',
      fromMember === undefined ? '' : formatBranchName(`stopped/${names[ids.indexOf(fromMember)]}`, fromBranch),
    ),
  ];
}
