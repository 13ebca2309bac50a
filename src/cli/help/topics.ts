/** The pages that explain what all commands share. The manual has the same pages. Pure. */
import { KUBE_SETTINGS } from '../../servers/remotes/index.js';
import type { Catalogue, FlagHelp, TopicHelp } from './catalogue.js';
import { environmentPage } from './environment.js';
import type { Page } from './page.js';
import { exitCodeRows, flagRows } from './rows.js';

interface HelpTopic extends TopicHelp {
  readonly page: (catalogue: Catalogue) => Page;
}

const TARGET_FLAGS = [
  'cluster',
  'connect',
  'docker',
  'via',
  'via-command',
  'exec-via',
  'server-config',
  ...KUBE_SETTINGS,
];
const LOGIN_FLAGS = ['auth-file', 'client-config', 'server-principal', 'super-user'];

function sectionOf({ name, group }: FlagHelp): string {
  if (group === 'ENGINE') return 'CONTAINER ENGINE';
  if (name.startsWith('to-')) return 'SECOND ZOOKEEPER';
  if (name.startsWith('tls-') || LOGIN_FLAGS.includes(name)) return 'CREDENTIALS';
  return TARGET_FLAGS.includes(name) ? 'TARGET' : 'SESSION';
}

function connectionPage({ sharedFlags }: Catalogue): Page {
  const section = (title: string): Page[number] => {
    const flags = sharedFlags.filter((flag) => flag.group !== 'GLOBAL' && sectionOf(flag) === title);
    return { title, rows: flagRows(flags, { showsVariables: true }) };
  };
  return [
    { text: 'A command works on one ZooKeeper, its target. You can select it in five ways.' },
    {
      title: 'EXAMPLES',
      lines: [
        '# An ensemble that zkd manages. If there is only one, you can omit --cluster',
        'zkd znode ls / --cluster zk',
        '# Any ZooKeeper, by its addresses',
        'zkd znode ls / --connect zk1:2181,zk2:2181/app',
        '# A compose project, one of its services, or a container',
        'zkd znode ls / --docker shop',
        '# A StatefulSet or Service on Kubernetes',
        'zkd znode ls / --kube prod/zk',
        '# A remote, which saves addresses, credentials and a tunnel under a name',
        'zkd remote add prod --connect zk1:2181 --via ssh://bastion --protect',
        'zkd znode ls / --cluster prod',
      ],
    },
    {
      text: 'A name or a flag overrides the variables. Every command with --connect reads ZKD_CONNECT, and fails if ZKD_CLUSTER is another ensemble. The other cluster commands take only a name. --help-all shows which of these flags a command has.',
    },
    section('TARGET'),
    section('CREDENTIALS'),
    {
      text: 'Credentials are never arguments, which other users can see. Put them in a file or in ZKD_AUTH, such as digest:USER:PASSWORD or sasl:USER:PASSWORD. ZKD_AUTH=kerberos uses the ticket of kinit.',
    },
    section('SESSION'),
    section('SECOND ZOOKEEPER'),
    section('CONTAINER ENGINE'),
    { text: 'Without these flags and variables, zkd uses the current docker context, or else the local socket.' },
  ];
}

function exitCodesPage(): Page {
  return [
    {
      text: 'The exit code shows the kind of failure. With --json, the name is in "error.code", and the number in "error.exitCode".',
    },
    { title: 'EXIT CODES', rows: exitCodeRows() },
    {
      text: 'A command that runs your command, such as "lock run", exits with the code of your command. If zkd itself fails, the last line on stderr starts with "zkd:". --own-exit-base N adds N to the codes of zkd.',
    },
    {
      title: 'FAILED ROLLBACKS',
      text: 'If a step fails and zkd cannot roll it back, zkd keeps all backups and volumes. With --json, the failures are in "error.details.failedRollbacks".',
    },
    {
      title: 'CREDENTIALS IN ERRORS',
      text: 'Errors show "..." in place of a value that looks like a credential, such as digest:USER:PASSWORD or a password in a URL or a setting. zkd recognises a bare USER:PASSWORD only where it expects credentials or an ACL.',
    },
  ];
}

export const HELP_TOPICS: readonly HelpTopic[] = [
  { name: 'connection', summary: 'Select a ZooKeeper and an engine, and log in', page: connectionPage },
  { name: 'environment', summary: 'Environment variables that zkd reads and sets', page: environmentPage },
  { name: 'exit-codes', summary: 'Exit codes and their meanings', page: exitCodesPage },
];
