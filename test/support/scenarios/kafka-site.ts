/** An ensemble with a real Kafka, and an operator who follows the manual. */
import { startKafka } from '../clients/kafka.js';
import { freePort } from '../free-port.js';
import { IMAGE, up, WITHOUT_SYNC, type Ensembles } from '../scenario.js';
import { KafkaPage, type KafkaSite } from './kafka-page.js';

/** Starts an ensemble with one member and a fixed port, which a restore keeps, and brokers that use it. */
export async function startKafkaSite(
  ensembles: Ensembles,
  brokers: number,
  chroot: string,
  brokerSettings: readonly string[] = [],
): Promise<KafkaSite & { readonly page: KafkaPage; readonly settings: readonly string[] }> {
  const name = ensembles.name();
  const port = String(await freePort());
  const settings = [
    '--size',
    '1',
    '--image',
    IMAGE,
    '--client-port',
    port,
    '--set',
    'preAllocSize=1024',
    ...WITHOUT_SYNC,
  ];
  const { cluster } = await up(name, ...settings);
  const site = { kafka: await startKafka(brokers, cluster.connect + chroot, brokerSettings), name, chroot };
  return { ...site, page: await KafkaPage.open(site), settings };
}
