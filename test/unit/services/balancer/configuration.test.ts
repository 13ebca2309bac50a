import { expect, it } from 'vitest';
import { formatConfiguration } from '../../../../src/services/balancer/haproxy/configuration.js';
import { DEFAULTS } from '../../../../src/services/balancer/model/settings.js';

it.each(['http', 'tcp'] as const)(
  'in mode %s, a connection attempt ends before the kernel repeats its SYN to an address that may have a new owner',
  (mode) => {
    const timeout = /timeout connect (\d+)ms/.exec(formatConfiguration({ ...DEFAULTS, mode }, [null]))?.[1];
    expect(Number(timeout)).toBeLessThan(1000);
  },
);
