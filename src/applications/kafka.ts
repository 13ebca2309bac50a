/** Describes Apache Kafka up to 3.9, which is the last release that uses ZooKeeper. Source: its `ZkData`. Pure. */
import { namedSubject, type Application } from './application.js';
import { fieldsOf, jsonFieldReader, parseFields } from './json-data.js';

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

export const KAFKA: Application<'kafka-controller'> = {
  name: 'Kafka',
  page: 'docs/kafka.md',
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
  ],
  deleteRequest: /\/admin\/delete_topics\/[^/]+$/,
  removal: {
    loss: 'Without it, a broker that restarts no longer serves the messages, or deletes them by its default retention',
    advice: 'To delete a topic, use kafka-topics.sh',
  },
  setback: {
    loss: 'With older metadata, brokers delete acknowledged messages from their disks',
    before: 'Stop all brokers first',
    after: 'before you start them',
  },
  elections: [
    {
      recipe: 'kafka-controller',
      path: /(^|\/)controller$/,
      read: readController,
      explainPersistence: (data) => (isKraftController(data) ? KRAFT_MIGRATION : undefined),
    },
  ],
};
