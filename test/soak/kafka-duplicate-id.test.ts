/**
 * Gives two real brokers one id, follows the advice, and finds every acknowledged message.
 * The short form is `unit/operations/doctor/application-files`.
 */
// @module-tag kafka
// @module-tag compose
import { describe, expect, it } from 'vitest';
import { KAFKA_POLL } from '../support/clients/kafka-client.js';
import { useEnsembles } from '../support/scenario.js';
import { BrokerTwins, TWINS_SECTION } from '../support/scenarios/advice/broker-twins.js';

const ensembles = useEnsembles();

/** Sends messages to a topic, and returns them. */
async function send({ kafka: { client } }: BrokerTwins, topic: string): Promise<string[]> {
  const earlierCount = client.ledger.get(topic)?.length ?? 0;
  await client.waitUntilInSync([topic]);
  // Unlike `send`, this tolerates a broker that has just started and does not know the topic yet.
  expect(await client.trySend(topic)).toBeGreaterThan(0);
  return client.ledger.get(topic)?.slice(earlierCount) ?? [];
}

/** Checks that Kafka accepts new messages, and serves all of the topic's messages except these. */
async function expectServedExcept(twins: BrokerTwins, topic: string, messages: readonly string[]): Promise<void> {
  await send(twins, topic);
  await expect.poll(() => twins.kafka.client.findMissing(topic), KAFKA_POLL).toEqual(messages);
}

async function expectSaved(
  twins: BrokerTwins,
  service: 'original' | 'copy',
  topic: string,
  messages: readonly string[],
): Promise<void> {
  expect((await twins.readSaved(service, topic)).toSorted()).toEqual(messages.toSorted());
}

async function startOriginal(hasAdminServer: boolean): Promise<BrokerTwins> {
  const twins = await BrokerTwins.open(ensembles, hasAdminServer);
  await twins.start('original');
  await twins.kafka.client.create('orders', [[1], [1]]);
  await send(twins, 'orders');
  return twins;
}

describe('the advice for two brokers with one id deletes no acknowledged message', { timeout: 1_200_000 }, () => {
  it('if the original holds the id', async () => {
    const twins = await startOriginal(true);
    await twins.startInVain('copy');
    await send(twins, 'orders');

    const { conclusion } = await twins.user.askDoctor();
    expect(conclusion.causes[0]).toContain(`belongs to ${twins.containerOf('original')}`);
    await twins.followDoctor(conclusion.nextSteps);
    await expectServedExcept(twins, 'orders', []);
  });

  it('if the original holds the id, and the doctor cannot find the owner', async () => {
    const twins = await startOriginal(false);
    await twins.startInVain('copy');

    const { conclusion } = await twins.user.askDoctor();
    const [wait, otherwise] = conclusion.nextSteps;
    expect(otherwise).toContain(TWINS_SECTION);
    await expect(twins.user.follow(wait)).rejects.toMatchObject({ exitCode: 7 });
    await twins.followManual();
    await expectServedExcept(twins, 'orders', []);
  });

  it('if the copy has won the race, and has acknowledged messages', async () => {
    const twins = await startOriginal(true);
    const { kafka, user } = twins;
    await twins.start('third');
    await kafka.client.create('replicated', [[1, 3]]);
    const replicatedBefore = await send(twins, 'replicated');
    // The original stops last, so its id leads next, and the third broker truncates its replica to match the copy.
    await user.compose('stop third');
    await user.compose('stop original');
    await twins.start('copy');
    await twins.start('third');
    await kafka.client.create('later', [[1]]);
    const ordersOfCopy = await send(twins, 'orders');
    const laterOfCopy = await send(twins, 'later');
    await send(twins, 'replicated');
    await twins.startInVain('original');

    const { conclusion } = await user.askDoctor();
    expect(conclusion.causes[0]).toContain(`belongs to ${twins.containerOf('copy')}`);
    await twins.followDoctor(conclusion.nextSteps);
    await expectServedExcept(twins, 'orders', ordersOfCopy);
    await expectSaved(twins, 'copy', 'orders', ordersOfCopy);
    await expectServedExcept(twins, 'later', laterOfCopy);
    await expectSaved(twins, 'copy', 'later', laterOfCopy);
    // As a follower of the third broker, the original has truncated its own replica too.
    await expectServedExcept(twins, 'replicated', replicatedBefore);
    await expectSaved(twins, 'original', 'replicated', replicatedBefore);
    expect((await user.askDoctor()).checks.find(({ id }) => id === 'applications')?.status).toBe('pass');
  });
});
