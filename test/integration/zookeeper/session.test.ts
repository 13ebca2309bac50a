/** test/soak/session.test.ts runs the same contract with the older release. */
import { describeRealSessions } from '../../support/clients/real-sessions.js';

const clients = ['the client in ZooKeeper’s protocol', 'the client of the npm package'] as const;

describeRealSessions({ release: '3.9', size: 3, clients });
