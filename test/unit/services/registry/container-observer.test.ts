import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { ContainerObserver, STOP_GRACE_MS } from '../../../../src/services/registry/index.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { useQuickTime } from '../../../support/run/quick-time.js';

useQuickTime();

let engine: FakeEngine;
let observer: ContainerObserver;
let id: string;
beforeEach(async () => {
  engine = new FakeEngine();
  engine.addImage('web:1');
  id = await engine.createContainer({ name: 'web', image: 'web:1' });
  await engine.startContainer(id);
  observer = new ContainerObserver(engine, { onChange: () => undefined, stopGraceMs: STOP_GRACE_MS });
  await observer.refresh();
});

const report = (action: string) =>
  observer.handleEvent({ type: 'container', action, id, time: new Date().toISOString(), attributes: { signal: '15' } });

async function restart(): Promise<void> {
  await sleep(100);
  await engine.restartContainer(id);
}

describe('an observer of containers', () => {
  it.each(['kill', 'kill die', 'pause'])('finds a start that it has missed after the events "%s"', async (actions) => {
    for (const action of actions.split(' ')) await report(action);
    await restart();
    await observer.refresh();
    expect(observer.isUp(id)).toBe(true);
  });

  it('finds a missed start although another event arrives during the listing', async () => {
    await report('die');
    await restart();
    await Promise.all([observer.refresh(), report('health_status: healthy')]);
    expect(observer.isUp(id)).toBe(true);
  });

  it('remembers a stop signal while the same run continues', async () => {
    await report('kill');
    await observer.refresh();
    expect(observer.isUp(id)).toBe(false);
  });

  it('remembers a stop signal that arrives before it has inspected the new run', async () => {
    await restart();
    await Promise.all([report('start'), report('kill')]);
    expect(observer.isUp(id)).toBe(false);
  });
});
