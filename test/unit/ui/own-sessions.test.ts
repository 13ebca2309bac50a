import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { ConnectedSession } from '../../../src/servers/connection/index.js';
import { trackSessions } from '../../../src/ui/own-sessions.js';
import { createConfigurationWorld } from '../../support/worlds/configuration-world.js';

it("a session counts as the web UI's own while it is being opened, and after it has ended", async () => {
  const world = await createConfigurationWorld();
  const { connect, listOwnSessions } = trackSessions({
    connect: () => setImmediate().then(async () => ({ session: await world.open() }) as ConnectedSession),
  });
  const [{ session: first }, whileOpening] = await Promise.all([connect(), listOwnSessions()]);
  expect(whileOpening).toEqual([first.id]);
  await first.close();
  const { session: second } = await connect();
  expect(await listOwnSessions()).toEqual([first.id, second.id]);
});
