/** The runbook for servers that `--exec-via` reaches. */
import { SSH_COMMAND_OPTIONS } from '../../runtime/process/ssh.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { runScript, Unavailable } from '../../servers/access/index.js';
import { expandExecVia } from '../../servers/connection/index.js';
import { manualRecoveryError, noRunbookError } from './no-runbook.js';
import ENDS_SHELL from './script/ends-shell.sh';
import FUNCTIONS from './script/hosts.sh';
import { assign, type Site } from './site.js';
import type { Survey, SurveyedServer } from './survey.js';

const COMMAND_NAMES = ['STOP_COMMAND', 'START_COMMAND'];
const COMMAND_VARIABLES = [
  '# SET THESE: the commands that stop and start one server. They run on this machine, with its host in place of %h',
  "# and its client port in place of %p. For example: STOP_COMMAND='ssh %h sudo -n systemctl stop zookeeper'",
  ...COMMAND_NAMES.map((name) => `${name}=\${${name}-}`),
];

/** Throws if a host cannot be reached. Its server may be serving, or may return with its old data. */
export function checkHostsRespond({ servers }: Survey): void {
  const lost = servers.filter(({ unread }) => unread?.machine?.kind === 'host');
  if (lost.length === 0) return;
  throw noRunbookError(lost.map(({ name, unread }) => `${name}: ${unread?.reason}`).join('; '), [
    ...new Set(lost.flatMap(({ unread }) => unread?.fix ?? [])),
    'Bring back each such host, or make sure that it cannot return, and install a replacement without starting it',
    advice`For the steps: ${cmd`zkd doctor`}`,
  ]);
}

/** Rejects if a shell runs in a container that stops with its server, because nothing could reach the files then. */
export async function checkShellsSurvive({ servers }: Survey): Promise<void> {
  await Promise.all(
    servers.map(async ({ name, access, copy }) => {
      const pid = copy?.process?.pid;
      if (pid === undefined) return;
      const output = await runScript(access, ENDS_SHELL, [pid]);
      if (output instanceof Unavailable) throw manualRecoveryError(`${name} cannot be read: ${output.reason}`);
      if (!output.includes('yes')) return;
      throw manualRecoveryError(
        `the shell of --exec-via runs in the container of ${name}, which ends when the server stops`,
        'If all containers are on one engine, omit --exec-via, and select that engine with --docker-host',
      );
    }),
  );
}

export function describeHosts({ servers }: Survey, execVia: string): Site {
  for (const { name, unread } of servers)
    if (unread)
      throw manualRecoveryError(`${name} cannot be read: ${unread.reason}`, ...(unread.fix ? [unread.fix] : []));
  const column = (name: string, valueOf: (server: SurveyedServer) => string): string =>
    assign(name, servers.map(valueOf));
  const hosts = servers.map(({ address }) => address.host);
  const sharesHosts = new Set(hosts).size < hosts.length;
  return {
    names: sharesHosts ? servers.map(({ address }) => `${address.host}-${address.port}`) : hosts,
    volumes: ['/'],
    preparations: [],
    requiredVariables: COMMAND_NAMES,
    commands: {
      rehearse: [],
      stop: ['STOP_COMMAND for SERVER'],
      openFiles: [],
      shell: 'on SERVER:',
      start: ['START_COMMAND for SERVER'],
      notes: [],
    },
    variables: [
      ...COMMAND_VARIABLES,
      '',
      assign('SSH_OPTIONS', SSH_COMMAND_OPTIONS.join(' ')),
      assign('HOSTS', hosts),
      column('PORTS', ({ address }) => String(address.port)),
      column('SHELLS', ({ address }) => expandExecVia(execVia, address)),
      column('CONFIGS', ({ copy }) => copy?.configFile ?? ''),
      column('LOCAL_PORTS', ({ address, copy }) => String(Number(copy?.settings.get('clientPort')) || address.port)),
    ],
    functions: FUNCTIONS,
  };
}
