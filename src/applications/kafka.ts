/** Describes Apache Kafka up to 3.9, which is the last release that uses ZooKeeper. Source: its `ZkData`. Pure. */
import { advice, cmd, type Suggestion } from '../runtime/text/suggestion.js';
import { namedSubject, type Application } from './application.js';
import { fieldsOf, jsonFieldReader, parseFields } from './json-data.js';
import type { Site, UndoRules } from './undo-rules.js';

const topic = namedSubject('topic');

/** The settings that limit a partition's log, with Kafka's defaults. A negative value means no limit. */
const RETENTION_DEFAULTS = { 'retention.ms': 7 * 24 * 3_600_000, 'retention.bytes': -1 };

/** Creates the check for a znode that is harmless only if a counter in it rises. */
const unlessRising =
  (field: string) =>
  (current: Buffer, next: Buffer): boolean => {
    const isRising = Number(parseFields(next)?.[field]) > Number(parseFields(current)?.[field]);
    return !isRising;
  };

const setting = (data: Buffer, key: string): unknown => fieldsOf(parseFields(data)?.['config'])[key];

/** Returns whether the next settings of a topic let brokers delete messages that the current ones keep. */
function deletesMore(current: Buffer, next: Buffer): boolean {
  const isShorter = Object.entries(RETENTION_DEFAULTS).some(([key, fallback]) => {
    const limitOf = (data: Buffer): number => {
      const value = Number(setting(data, key) ?? fallback);
      return value < 0 ? Infinity : value;
    };
    return limitOf(next) < limitOf(current);
  });
  const policyOf = (data: Buffer): unknown => setting(data, 'cleanup.policy') ?? 'delete';
  return isShorter || policyOf(current) !== policyOf(next);
}

function changesDefaultRetention(current: Buffer, next: Buffer): boolean {
  const keys = ['log.retention.ms', 'log.retention.bytes', 'log.cleanup.policy'];
  return keys.some((key) => setting(current, key) !== setting(next, key));
}

/** Since 3.4, brokers write the epoch -1. */
const isKraftController = (data: Buffer | null): boolean => Number(parseFields(data)?.['kraftControllerEpoch']) >= 0;

function readController(data: Buffer | null): string | undefined {
  const id = jsonFieldReader('brokerid')(data);
  if (id === undefined) return undefined;
  return isKraftController(data) ? `KRaft controller ${id}` : `broker ${id}`;
}

const KRAFT_MIGRATION =
  'Kafka is migrating to KRaft, or has finished that, so this znode is persistent. ' +
  'Remove it only to roll the migration back, after all KRaft controllers have stopped';

function listChangeNotes(entities: readonly string[], { root }: Site): Suggestion[] {
  const commands = entities.map((entity) => {
    const note = JSON.stringify({ version: 2, entity_path: entity });
    return advice`  ${cmd`zkd znode create ${root}/config/changes/config_change_ ${note} --sequential`}`;
  });
  return ['Brokers apply restored settings only after a notification:', ...commands];
}

/** Returns the topics that exist without their settings, which may have been deleted separately. */
async function findUnconfigured(topics: readonly string[], site: Site): Promise<string[]> {
  const [existing, configured] = await Promise.all([site.list('/brokers/topics'), site.list('/config/topics')]);
  return topics.filter((name) => existing.includes(name) && !configured.includes(name));
}

async function listElection(topics: readonly string[], site: Site): Promise<Suggestion[]> {
  const unconfigured = await findUnconfigured(topics, site);
  if (unconfigured.length > 0)
    return [
      'Do not start an election or a broker yet. These topics have no settings, so Kafka would delete their messages ' +
        'by its default retention. Restore the settings:',
      ...unconfigured.map((name) => advice`  ${cmd`zkd znode restore ${site.root}/config/topics/${name} --deleted`}`),
      'Run the steps that this prints. Then repeat this undo, which prints the remaining steps.',
    ];
  const controller = await site.read('/controller');
  // The removal would roll the migration back.
  if (isKraftController(controller)) return ['Kafka is migrating to KRaft, whose controller has its own metadata.'];
  if (!controller) return [];
  return [
    'The controller reads restored topics only when it is elected, so start an election:',
    advice`  ${cmd`zkd znode rm ${site.root}/controller`}`,
  ];
}

const UNDO: UndoRules = {
  bookkeeping:
    /\/(?:brokers\/(?:ids|topics)|admin\/delete_topics|isr_change_notification)(?:\/.+)?$|\/(?:controller_epoch|latest_producer_id_block)$/,
  // The version is the partition epoch. Running brokers ignore a state with a lower one than they know.
  versionedZnode: /\/brokers\/topics\/[^/]+\/partitions\/\d+\/state$/,
  // The controller would create the states of the remaining partitions, with the leader epoch 0.
  atomicTree: /\/brokers\/topics\/[^/]+$/,
  losses: [
    {
      path: /\/brokers\/topics\/([^/]+)$/,
      subject: topic,
      applies: ({ kinds }, { name, hadRequest }) =>
        kinds.includes('created') && hadRequest(`/admin/delete_topics/${name}`),
      describe: (topics) => `Kafka has deleted the messages of ${topics} from its disks. No undo brings them back`,
    },
    {
      path: /\/config\/topics\/([^/]+)$/,
      subject: topic,
      applies: ({ current, next }) => current !== null && next !== null && deletesMore(next, current),
      describe: (topics) => `If Kafka has deleted messages of ${topics} because of the current settings, they are gone`,
    },
  ],
  followUps: [
    {
      path: /\/config\/((?:topics|brokers|users|clients|ips|users\/[^/]+\/clients)\/[^/]+)$/,
      after: ['created', 'data', 'removed'],
      list: listChangeNotes,
    },
    {
      path: /\/brokers\/topics\/([^/]+)(?:\/.+)?$/,
      after: ['created', 'data', 'removed', 'acl', 'version'],
      list: listElection,
    },
    {
      path: /\/(?:brokers\/(?:ids|topics)|config\/changes|controller_epoch)$/,
      after: ['created', 'acl'],
      list: () => ['Restart the brokers one at a time, because they may have lost their registration and watches.'],
    },
    {
      path: /\/kafka-acl(?:-extended)?\/.+$/,
      after: ['created', 'data', 'removed'],
      list: () => ["Brokers read Kafka's restored ACLs only when they start, so restart them one at a time."],
    },
  ],
};

export const KAFKA: Application<'kafka-controller'> = {
  name: 'Kafka',
  page: 'kafka.md',
  anchors: ['/brokers/ids', '/controller_epoch'],
  liveProcess: /\/brokers\/ids\/\d+$/,
  vitalZnodes: [
    { path: /\/brokers\/topics\/([^/]+)$/, subject: topic, isEssential: true, isSetback: () => true },
    {
      path: /\/brokers\/topics\/([^/]+)\/partitions\/\d+\/state$/,
      subject: topic,
      isSetback: unlessRising('leader_epoch'),
    },
    { path: /\/config\/topics\/([^/]+)$/, subject: topic, isSetback: deletesMore },
    {
      path: /\/config\/brokers\/[^/]+$/,
      subject: () => 'the settings of the brokers',
      isSetback: changesDefaultRetention,
    },
    // Brokers acknowledge and discard messages that seem to repeat those of an earlier producer with the same id.
    { path: /\/latest_producer_id_block$/, subject: () => 'the producer ids', isSetback: unlessRising('block_end') },
    { path: /\/admin\/delete_topics\/([^/]+)$/, subject: topic, isDeleteRequest: true },
  ],
  removal: {
    loss: 'Without it, a broker that restarts no longer serves the messages, or deletes them by its default retention',
    advice: 'To delete a topic, use kafka-topics.sh',
  },
  setback: {
    loss: 'With older metadata, brokers delete acknowledged messages from their disks',
    before: 'Stop all brokers first',
    after: 'before you start them',
  },
  undo: UNDO,
  elections: [
    {
      recipe: 'kafka-controller',
      path: /(^|\/)controller$/,
      read: readController,
      explainPersistence: (data) => (isKraftController(data) ? KRAFT_MIGRATION : undefined),
    },
  ],
};
