import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { ProjectService } from '../../../../../src/services/compose/project/index.js';
import { runInOrder } from '../../../../../src/services/compose/up/order.js';

/** A dependency that ends with `?` is optional. */
function service(name: string, dependencies: string[] = [], registeredNames: string[] = []): ProjectService {
  const parsed = dependencies.map((text) => ({ service: text.replace('?', ''), isRequired: !text.endsWith('?') }));
  return { name, dependencies: parsed, registeredNames } as unknown as ProjectService;
}

async function trace(services: ProjectService[], failing?: string): Promise<string[]> {
  const events: string[] = [];
  const task = async ({ name }: ProjectService): Promise<void> => {
    events.push(`start ${name}`);
    await setImmediate();
    if (name === failing) throw new Error(`${name} has failed`);
    events.push(`end ${name}`);
  };
  await runInOrder(services, task).catch((error: unknown) => events.push((error as Error).message));
  return events;
}

describe('the services of a project', () => {
  it('run concurrently, but after their dependencies', async () => {
    const events = await trace([service('db'), service('cache'), service('api', ['db', 'cache', 'inactive?'])]);
    expect(events).toEqual(['start db', 'start cache', 'end db', 'end cache', 'start api', 'end api']);
  });

  it('take turns if they register the same name', async () => {
    const events = await trace([service('blue', [], ['web']), service('green', [], ['web'])]);
    expect(events).toEqual(['start blue', 'end blue', 'start green', 'end green']);
  });

  it('are skipped after the failure of a required dependency, which is reported when the others have ended', async () => {
    const services = [service('db'), service('api', ['db']), service('web', ['api']), service('cron', ['db?'])];
    expect(await trace(services, 'db')).toEqual(['start db', 'start cron', 'end cron', 'db has failed']);
  });
});
