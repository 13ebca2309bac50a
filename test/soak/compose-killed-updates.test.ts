import { describe, expect, it } from 'vitest';
import { docker, useEnsembles } from '../support/scenario.js';
import { createShop } from '../support/scenarios/compose-replicas.js';

const ensembles = useEnsembles();
const TIMEOUT_MS = 1_800_000;

describe('compose up that is killed after each change to a container', () => {
  it('finishes a replacement without a failed request', { timeout: TIMEOUT_MS }, async () => {
    const shop = await createShop(ensembles);
    await shop.write('v0', 1);
    await shop.up();
    const load = shop.startLoad();
    let step = 0;
    for (let isKilled = true; isKilled;) {
      step += 1;
      await shop.write(`v${step}`, 1);
      isKilled = await shop.killUp((_, number) => number === step);
      await shop.up();
      await shop.expectConverged(`v${step}`, 1);
      expect(load.failures, `after change ${step}`).toEqual([]);
    }
    expect(step).toBeGreaterThan(5);
    await load.stop();
  });

  it('goes back to the old file, and finishes scaling', { timeout: TIMEOUT_MS }, async () => {
    const shop = await createShop(ensembles);
    await shop.write('old', 2);
    await shop.up();
    const load = shop.startLoad();
    const killAndFinish = async (call: RegExp, version: string, replicas: number, before?: () => Promise<void>) => {
      expect(await shop.killUp((change) => call.test(change)), String(call)).toBe(true);
      await before?.();
      await shop.up();
      await shop.expectConverged(version, replicas);
      expect(load.failures, String(call)).toEqual([]);
    };
    for (const call of [/create$/, /start$/, /stop$/, /^DELETE/]) {
      await shop.write('new', 2);
      await killAndFinish(call, 'old', 2, () => shop.write('old', 2));
    }
    await shop.write('old', 3);
    await killAndFinish(/create$/, 'old', 3);
    await shop.write('old', 2);
    await killAndFinish(/stop$/, 'old', 3, () => shop.write('old', 3));
    await shop.write('old', 1);
    await killAndFinish(/stop$/, 'old', 1);
    await load.stop();
  });

  it('finishes a recreation with the data of each replica', { timeout: TIMEOUT_MS }, async () => {
    const shop = await createShop(ensembles);
    const settings = { volumes: ['/data'] };
    await shop.write('v0', 2, settings);
    await shop.up();
    for (const { id, name } of await shop.list())
      await docker('exec', '-u0', id, 'sh', '-c', `echo ${name} >/data/own`);
    const calls = [/create$/, /stop$/, /^DELETE/, /rename$/, /^PUT/, /start$/];
    for (const [index, call] of calls.entries()) {
      const version = `v${index + 1}`;
      await shop.write(version, 2, settings);
      expect(await shop.killUp((change) => call.test(change)), String(call)).toBe(true);
      await shop.up();
      await shop.expectConverged(version, 2);
      for (const { id, name } of await shop.list()) expect(await docker('exec', id, 'cat', '/data/own')).toBe(name);
    }
  });
});
