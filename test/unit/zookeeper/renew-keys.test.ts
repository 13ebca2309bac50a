import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { withRenewedKeys, type Access } from '../../../src/servers/connection/index.js';
import { refreshOptions } from '../../../src/zookeeper/session/refresh.js';

const accessOf = (port: number, key: string): Access => ({
  servers: [{ host: '127.0.0.1', port }],
  tls: { key: Buffer.from(key) },
});

/** Returns the keys of two attempts to reconnect. */
async function keysOfAttempts(read: () => Promise<Access>): Promise<string[]> {
  const access = withRenewedKeys(accessOf(2181, 'old'), read);
  const first = await refreshOptions(access);
  await nextTurn();
  return [first, await refreshOptions(access)].map(({ tls }) => String(tls?.key));
}

describe("a session with zkd's own keys", () => {
  it('reconnects with the new keys as soon as they are read', async () => {
    expect(await keysOfAttempts(async () => accessOf(2181, 'new'))).toEqual(['old', 'new']);
  });

  it.each([
    ['does not answer', () => new Promise<Access>(() => undefined)],
    ['fails', () => Promise.reject(new Error('no engine'))],
    ['has an ensemble of that name at other addresses', async () => accessOf(2281, 'other')],
  ])('keeps its keys if the engine %s', async (_, read) => {
    expect(await keysOfAttempts(read)).toEqual(['old', 'old']);
  });
});
