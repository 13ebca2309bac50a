/** What Kafka and Solr log if ZooKeeper's data does not match their own. Their sessions work meanwhile. */
import { manualPage } from '../../../runtime/manual.js';
import type { TableRow } from './row.js';

const RESTORE_KAFKA = `follow "Restore ZooKeeper" in ${manualPage('kafka.md')}`;
const RESTORE_SOLR = `follow "Restore ZooKeeper" in ${manualPage('solr.md')}`;

export const APPLICATION_ROWS: readonly TableRow[] = [
  {
    family: 'other-data',
    nature: 'cause',
    messages: ['InconsistentClusterIdException', 'Invalid cluster.id in: '],
    explanation:
      'ZooKeeper has another Kafka cluster id than the broker: it has lost its data, or it is another ensemble',
    fix: `Keep meta.properties, and check the connection string and its chroot. If ZooKeeper has lost its data, stop all brokers, and ${RESTORE_KAFKA}`,
  },
  {
    family: 'kafka-ahead',
    nature: 'cause',
    messages: [
      'Ignoring LeaderAndIsr request from controller {} is smaller than the current leader epoch',
      'is already at a newer partition epoch',
    ],
    explanation: "the broker has a newer state of a partition than ZooKeeper, so it ignores Kafka's controller",
    fix: `If ZooKeeper was restored or has lost writes, stop all brokers before they delete messages, and ${RESTORE_KAFKA}`,
  },
  {
    family: 'kafka-topic-id',
    nature: 'cause',
    messages: ['does not match the topic ID for partition'],
    explanation:
      'a topic has another id in ZooKeeper than on the broker, because its znodes were lost and it was created again',
    fix: `Keep the folders of its partitions, which have the messages. Stop all brokers, and ${RESTORE_KAFKA}`,
  },
  {
    family: 'ephemeral-orphan',
    nature: 'cause',
    messages: ['Error while creating ephemeral at {} with return code: NONODE'],
    explanation:
      'the broker cannot register, because ZooKeeper has lost the parent of its znode, or is another ensemble',
    fix: `If ZooKeeper has lost its data, stop all brokers, keep their files, and ${RESTORE_KAFKA}`,
  },
  {
    family: 'solr-core-deleted',
    nature: 'cause',
    messages: ['removed from clusterstate, remove it'],
    explanation: 'ZooKeeper no longer lists a replica, so Solr has deleted its core',
    fix: `Unless you have removed that replica, save the documents that the node still returns, and ${RESTORE_SOLR}`,
  },
  {
    family: 'solr-core-unlisted',
    nature: 'cause',
    messages: ['coreNodeName {} does not exist in shard'],
    explanation: 'Solr has a core that ZooKeeper does not list, and does not load it',
    fix: `Unless you have removed that replica, keep its folder, stop all nodes, and ${RESTORE_SOLR}`,
  },
  {
    family: 'solr-configset',
    nature: 'cause',
    messages: ['Could not load conf for core'],
    explanation: 'Solr cannot load a core, because its configset in ZooKeeper is missing or not valid',
    fix: `If ZooKeeper has also lost collections, keep the cores' folders, and ${RESTORE_SOLR}. Otherwise, upload the configset again (see "Restore a configset" in ${manualPage('solr.md')}), and restart the node`,
  },
];
