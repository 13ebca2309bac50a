import { describeRealSessions } from '../support/clients/real-sessions.js';

const clients = ['the client in ZooKeeper’s protocol', 'the client of the npm package'] as const;

// This runs the session contract with the older release. The integration test runs it with the newer one.
describeRealSessions({ release: '3.8', size: 1, clients });
