/** Describes the replicated tables of ClickHouse. Each table has its own root. Pure. */
import type { Application, VitalZnode } from './application.js';

const table: VitalZnode['subject'] = (_, root) => `the table in ${root || '/'}`;

export const CLICKHOUSE: Application<never> = {
  name: 'ClickHouse',
  page: 'clickhouse.md',
  anchors: ['/block_numbers'],
  liveProcess: /\/replicas\/[^/]+\/is_active$/,
  processes: { parent: '/replicas', below: '/is_active' },
  vitalZnodes: [
    { path: /\/block_numbers$/, subject: table, isEssential: true },
    // Each insert and each merge adds a part, and an entry to the log.
    { path: /\/log\/log-\d{10}$/, subject: table },
    { path: /\/replicas\/[^/]+\/parts\/[^/]+$/, subject: table },
  ],
  removal: {
    loss: 'Without it, replicas are read-only, or set their rows aside, until you rebuild it',
    advice: 'Unless the table was dropped, detach it on every replica first',
  },
  setback: {
    loss: 'With older metadata, replicas can discard inserts that they acknowledge',
    before: 'Stop all inserts first',
    after: 'before you resume them',
  },
  undo: {
    bookkeeping: /\/(?:block_numbers(?:\/.+)?|log\/log-\d{10}|replicas\/[^/]+\/(?:log_pointer|(?:parts|queue)\/.+))$/s,
    losses: [],
    followUps: [
      {
        path: /\/(?:block_numbers|log\/log-\d{10}|replicas\/.+)$/s,
        after: ['created', 'acl'],
        list: (_, { root }) => [`Run SYSTEM RESTART REPLICA on every replica of ${table('', root)}.`],
      },
    ],
  },
  elections: [],
};
