/** Commands that keep running find out again, in each session, which servers are behind their addresses. */
import { beforeEach, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { signalsFromNow } from '../../../support/signals.js';
import { BLUE, createBystanderWorld, SHOP, type BystanderWorld } from '../../../support/worlds/bystander-world.js';

useFakeHostPorts();

const POLL = { timeout: 15_000 };

let world: BystanderWorld;
beforeEach(async () => {
  world = await createBystanderWorld();
});

/** Runs a command, replaces its servers once it has printed `before`, and waits for `after`. */
async function expectAfterReplacement(line: string, before: string, replace: () => Promise<void>, after: RegExp) {
  const signal = signalsFromNow();
  let output = '';
  const running = world.run(line, { onOutput: ({ stdout, stderr }) => void (output = `${stdout}\n${stderr}`) });
  try {
    await expect.poll(() => output, POLL).toContain(before);
    await replace();
    for (const znodes of Object.values(world.znodes)) for (const client of znodes.clients) znodes.expire(client);
    await expect.poll(() => output, POLL).toMatch(after);
  } finally {
    signal('SIGINT');
    await running;
  }
}

it.each([
  ['containers:agent --explicit', 'Registering', /registered .*blog-web/],
  ['config:sync shop --service web --path /app.env --watch', 'shop-web: delivered', /blog-web: delivered/],
])('%s takes the containers of the new servers', async (command, before, after) => {
  const replace = async (): Promise<void> => {
    await world.engine.removeContainer('shop-zookeeper-1', { force: true });
    await world.startProject('blog', 2381);
  };
  await expectAfterReplacement(`${command} --connect ${SHOP}`, before, replace, after);
});

it.each(['containers:agent --explicit', 'lb:sync --watch'])(
  '%s says that it leaves the balancer of the old servers',
  async (command) => {
    await world.succeed('containers:register shop-web --service web --port 80 --persistent --cluster blue');
    // This record disappears with its session, so that the new servers have other data.
    const session = await openFakeSession(world.znodes.blue);
    await session.create('/docker/web/other', Buffer.from('{}'), { mode: 'ephemeral' });
    const replace = async (): Promise<void> => {
      await world.succeed('cluster:stop blue');
      await world.startProject('blog', 2281);
    };
    await expectAfterReplacement(
      `${command} --connect ${BLUE}`,
      'blue-lb',
      replace,
      /blue-lb: it is no longer updated/,
    );
  },
);
