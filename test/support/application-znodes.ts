/** The znodes of small installations of Kafka, Solr and ClickHouse, with parents before their children. */
import { stepsOf, type Step } from './data-files.js';

export type Znodes = Readonly<Record<string, string>>;

export const partitionState = (epoch: number, leader = 1): string =>
  JSON.stringify({ controller_epoch: 1, leader, version: 1, leader_epoch: epoch, isr: [leader] });

export const topicSettings = (config: object): string => JSON.stringify({ version: 1, config });

export const producerIds = (end: number): string =>
  JSON.stringify({ version: 1, broker: 1, block_start: String(end - 999), block_end: String(end) });

export const collectionState = (name: string, replicas: object): string =>
  JSON.stringify({ [name]: { shards: { shard1: { replicas } } } });

export const KAFKA_ZNODES: Znodes = {
  '/brokers': '',
  '/brokers/ids': '',
  '/brokers/topics': '',
  '/brokers/topics/orders': '{"partitions":{"0":[1,2]},"topic_id":"kQ7yJ0","version":3}',
  '/brokers/topics/orders/partitions': '',
  '/brokers/topics/orders/partitions/0': '',
  '/brokers/topics/orders/partitions/0/state': partitionState(4),
  '/config': '',
  '/config/topics': '',
  '/config/topics/orders': topicSettings({ 'retention.ms': '86400000' }),
  '/controller_epoch': '3',
  '/latest_producer_id_block': producerIds(1999),
};

export const SOLR_ZNODES: Znodes = {
  '/collections': '',
  '/collections/shop': '{"configName":"shop"}',
  '/collections/shop/state.json': collectionState('shop', { core_node2: { node_name: 'a_solr', state: 'active' } }),
  '/collections/shop/terms': '',
  '/collections/shop/terms/shard1': '{"core_node2":1,"core_node4":1}',
  '/configs': '',
  '/configs/shop': 'schema',
  '/live_nodes': '',
};

export const CLICKHOUSE_ZNODES: Znodes = {
  '/events': '',
  '/events/block_numbers': '',
  '/events/log': '',
  '/events/log/log-0000000000': 'get all_0_0_0',
};

export const below = (root: string, znodes: Znodes): Znodes => ({
  [root]: '',
  ...Object.fromEntries(Object.entries(znodes).map(([path, data]) => [root + path, data])),
});

export const creationsOf = (znodes: Znodes): Step[] =>
  Object.entries(znodes).map(([path, data]) => stepsOf(1n).create(path, data));
