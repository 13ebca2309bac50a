import { expect, it } from 'vitest';
import { describeOwner } from '../../../src/cli/render/sessions/owner.js';
import { identifyConnection, type Clients } from '../../../src/servers/sessions/index.js';

const CONNECTION = { address: '10.0.0.9:4000', establishedAtMs: null };

const describeWith = (clients: Clients | undefined): string =>
  describeOwner({ address: CONNECTION.address, member: 1, declared: null, ...identifyConnection(CONNECTION, clients) });

it('an owner is only its address if no engine was queried', () => {
  expect(describeWith(undefined)).toBe('10.0.0.9:4000');
});

it('an owner includes the reason why the engine does not know it', () => {
  expect(describeWith({ containers: [], gateways: [] })).toBe(
    '10.0.0.9:4000, no container of this engine has the address 10.0.0.9',
  );
});

it("an owner explains a gateway's address", () => {
  expect(describeWith({ containers: [], gateways: ['10.0.0.9'] })).toBe('10.0.0.9:4000 (via host)');
});

it.each(['127.0.0.1:4000', '[0:0:0:0:0:0:0:1]:4000'])(
  'an owner at %s, such as the relay of --docker, is not said to come through the host',
  (address) => {
    const identification = identifyConnection({ address, establishedAtMs: null }, { containers: [], gateways: [] });
    expect(describeOwner({ address, member: 1, declared: null, ...identification })).toBe(`${address} (via loopback)`);
  },
);
