/** Describes Apache Kafka up to 3.9, which is the last release that uses ZooKeeper. Source: its `ZkData`. Pure. */
import { advice, cmd, type Suggestion } from '../runtime/text/suggestion.js';
import { namedSubject, type Application } from './application.js';
import { jsonFieldReader, parseFields } from './json-data.js';
import { changesDefaultRetention, deletesMore, topicSettingsPath } from './kafka-settings.js';
import { reviewSettings } from './kafka-settings-undo.js';
import type { Site, UndoRules } from './undo-rules.js';

const topic = namedSubject('topic');

/** Creates the check for a znode that is harmless only if a counter in it rises. */
const unlessRising =
  (field: string) =>
  (current: Buffer, next: Buffer): boolean => {
    const isRising = Number(parseFields(next)?.[field]) > Number(parseFields(current)?.[field]);
    return !isRising;
  };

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

async function listTopicSteps(topics: readonly string[], site: Site): Promise<Suggestion[]> {
  const { lines, isBlocking } = await reviewSettings(topics, site);
  if (isBlocking)
    return [...lines, 'Run the steps that this prints. Then repeat this undo, which prints the remaining steps.'];
  return [...lines, ...(await listElection(site))];
}

async function listElection(site: Site): Promise<Suggestion[]> {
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
    /\/(?:brokers\/(?:ids|topics)|admin\/delete_topics|isr_change_notification)(?:\/.+)?$|\/(?:controller_epoch|latest_producer_id_block)$/s,
  // The version is the partition epoch. Running brokers ignore a state with a lower one than they know.
  versionedZnode: /\/brokers\/topics\/[^/]+\/partitions\/\d+\/state$/,
  // The controller would create the states of the remaining partitions, with the leader epoch 0.
  atomicTree: /\/brokers\/topics\/[^/]+$/,
  // A producer can make Kafka create a missing topic, which first replaces its settings with empty ones.
  settings: {
    path: /\/config\/topics\/[^/]+$/,
    owner: /\/brokers\/topics\/([^/]+)$/,
    pathOf: topicSettingsPath,
  },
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
      path: /\/brokers\/topics\/([^/]+)(?:\/.+)?$/s,
      after: ['created', 'data', 'removed', 'acl', 'version'],
      list: listTopicSteps,
    },
    {
      path: /\/(?:brokers\/(?:ids|topics)|config\/changes|controller_epoch)$/,
      after: ['created', 'acl'],
      list: () => ['Restart the brokers one at a time, because they may have lost their registration and watches.'],
    },
    {
      path: /\/kafka-acl(?:-extended)?\/.+$/s,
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
  processes: { parent: '/brokers/ids' },
  liveAlternative: 'While the brokers run, change topics with kafka-topics.sh and kafka-configs.sh',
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
