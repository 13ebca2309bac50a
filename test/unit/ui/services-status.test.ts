/** The problems of services whose check reads secrets. */
import { expect, it } from 'vitest';
import type { ServicesCheck } from '../../../src/ui/context.js';
import type { FeedContext } from '../../../src/ui/feeds/feed.js';
import { servicesStatusFeed } from '../../../src/ui/feeds/services-status.js';
import { parseAcl } from '../../../src/zookeeper/index.js';
import { createConfigurationWorld } from '../../support/worlds/configuration-world.js';

it('the status of the services hides only the problems that depend on a secret', async () => {
  const { session } = await createConfigurationWorld({ auth: [{ scheme: 'digest', credential: 'ops:pw' }] });
  await session.create('/token', Buffer.from('s3cr3t'), { acl: parseAcl('auth::cdrwa') });
  const crash = { kind: 'replica', service: 'web', message: 'web-1: it has crashed', fix: null } as const;
  const checkServices: ServicesCheck = async (members, wrapSession) => {
    const { data } = await wrapSession(session).get('/token');
    const quote = { kind: 'config', service: 'web', message: `"${String(data)}" is invalid`, fix: null } as const;
    return { ...members, services: [], agents: [], problems: [crash, quote] };
  };
  const monitor = { revision: 0, status: { read: async () => ({ healthy: true }) } };
  const context = { checkServices, monitor, showsSecrets: false, signal: new AbortController().signal };
  const feed = servicesStatusFeed.follow('', context as unknown as FeedContext);
  const { value } = await feed.next();
  await feed.return();
  expect(value?.problems).toMatchObject([
    crash,
    { kind: 'config', fix: 'Run the command above, with your login in ZKD_AUTH or ZKD_AUTH_FILE.' },
  ]);
  expect(JSON.stringify(value)).not.toContain('s3cr3t');
});
