/** The help of zkd itself, and of a topic such as `cluster`. Pure. */
import { manualPage } from '../../runtime/manual.js';
import type { Catalogue, TopicHelp } from './catalogue.js';
import { guideOf } from './guides.js';
import type { Page, Row } from './page.js';
import { flagRows } from './rows.js';
import { groupByTask } from './task-groups.js';
import { HELP_TOPICS } from './topics.js';

const FIRST_COMMANDS: readonly Row[] = [
  ['zkd cluster up', 'Start an ensemble of three members'],
  ['zkd containers ls', 'List the containers that are registered in it'],
  ['zkd lock inspect', 'Show who holds its locks, and who waits'],
  ['zkd ui', 'Open the web UI'],
];

const PRODUCTION_COMMANDS: readonly string[] = [
  '# Diagnose a ZooKeeper on Kubernetes, or at any address',
  'zkd doctor --kube prod/zk',
  'zkd doctor --connect HOST',
  '# Take a backup',
  'zkd cluster backup prod.tar.gz --kube prod/zk',
  '# Undo a delete',
  'zkd znode restore /app --deleted --kube prod/zk',
];

/** Sends readers elsewhere if the name of a topic also has another meaning. */
const TOPIC_NOTES: Readonly<Record<string, string>> = {
  leader: 'These are the elections of applications. To see which server leads the ensemble, run "zkd cluster status".',
};

const toRow = ({ name, summary }: TopicHelp): Row => [name, summary.replace(/\.$/, '')];

export function rootPage({ commands, topics, sharedFlags }: Catalogue): Page {
  const isTopLevel = ({ name }: TopicHelp): boolean => !name.includes(' ');
  const globalFlags = sharedFlags.filter(({ group }) => group === 'GLOBAL');
  return [
    { text: 'Run ZooKeeper in Docker, inspect any ZooKeeper, and coordinate containers.' },
    { title: 'TRY FIRST', rows: FIRST_COMMANDS },
    { title: 'IN PRODUCTION', lines: PRODUCTION_COMMANDS },
    { title: 'USAGE', lines: ['zkd COMMAND [SUBCOMMAND] [FLAGS]'] },
    { title: 'COMMANDS', rows: [...topics, ...commands].filter(isTopLevel).map(toRow) },
    { title: 'HELP TOPICS', rows: HELP_TOPICS.map(toRow) },
    {
      title: 'FLAGS',
      rows: [...flagRows(globalFlags, { showsVariables: false }), ['    --version', 'Print the version of zkd.']],
    },
    {
      title: 'LEARN MORE',
      lines: [
        'Run "zkd help COMMAND" or "zkd help TOPIC".',
        `Manual: ${manualPage('README.md')}`,
        `During an outage: ${manualPage('outage.md')}`,
      ],
    },
  ];
}

export function topicPage({ name, summary }: TopicHelp, catalogue: Catalogue): Page {
  const guide = guideOf(name);
  const groups = groupByTask(catalogue, name);
  return [
    { text: `${summary}.` },
    { text: TOPIC_NOTES[name] ?? '' },
    { title: 'USAGE', lines: [`zkd ${name} COMMAND`] },
    ...groups.map(({ title, commands }) => ({ title: title.toUpperCase(), rows: commands.map(toRow) })),
    {
      title: 'LEARN MORE',
      lines: [`Run "zkd help ${name} COMMAND".`, ...(guide ? [`Guide: ${manualPage(guide)}`] : [])],
    },
  ];
}
