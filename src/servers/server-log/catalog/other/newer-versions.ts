/** Lists the messages whose text has changed in ZooKeeper 3.10. */
import type { MessageRow } from '../row.js';

export const NEWER_ROWS: readonly MessageRow[] = [
  {
    family: 'client-authentication',
    nature: 'symptom',
    messages: ['Client {} failed to SASL authenticate'],
    explanation: 'the SASL authentication of a client failed',
  },
  {
    family: 'key-store',
    nature: 'symptom',
    messages: ['{} not specified for X509KeyManager', '{} not specified for X509TrustManager'],
    explanation: 'TLS is in use, but the location of a key store or trust store is not set',
  },
  {
    family: 'transaction-order',
    nature: 'symptom',
    messages: ['Committing zxid 0x{} from {} not first!'],
    explanation: 'transactions or their commits arrived out of order, so the data of the members may differ',
  },
  {
    family: 'metrics',
    nature: 'symptom',
    messages: ['Not able to load class or method for com.sun.management.UnixOperatingSystemMXBean.'],
    explanation: 'it could not collect a metric or stop its metrics provider, which affects only monitoring',
  },
];
