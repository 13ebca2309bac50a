import { expect, it } from 'vitest';
import { findExpiries, traceSession } from '../../../../src/servers/server-log/expiries.js';
import { analyzeMemberLog } from '../../../support/logs/ensembles.js';

const logs = [1, 2, 3].map((id) => analyzeMemberLog('expiry', id).entries);

it('the history of a session joins what its server and the leader logged', () => {
  const events = traceSession('0x0100031D3B8D0002', logs).filter(({ kind }) => kind !== 'created');
  expect(events).toMatchObject([
    { kind: 'disconnected', address: '127.0.0.1:46532' },
    { kind: 'expired', timeoutMs: 10_000 },
    { kind: 'rejected', address: '127.0.0.1:48184' },
  ]);
});

it("an expiry has its client's address only if a log shows it", () => {
  expect(findExpiries(logs).filter(({ address }) => address)).toHaveLength(7);
  expect(findExpiries(logs.slice(2)).filter(({ address }) => address)).toHaveLength(2);
});
