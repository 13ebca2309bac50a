import { expect, it } from 'vitest';
import type { Machine } from '../../../src/engine/docker-config.js';
import { resolveEndpoint } from '../../../src/engine/endpoint.js';
import type { Proxies } from '../../../src/engine/index.js';
import { readProxies } from '../../../src/engine/proxies.js';

function read(text: string | undefined, dockerHost = 'unix:///run/a.sock'): Proxies {
  const machine: Machine = { env: {}, home: '/home/ann', readFile: () => text, exists: () => false, list: () => [] };
  return readProxies(resolveEndpoint({ dockerHost }, machine), machine);
}

it('each proxy has a variable in upper case and one in lower case', () => {
  const entry = { httpProxy: 'h', HTTPSProxy: 's', ftpProxy: 'f', allProxy: 'a', noProxy: 'n', other: 'o' };
  expect(read(JSON.stringify({ proxies: { default: entry } })).variables).toEqual({
    ...{ HTTP_PROXY: 'h', HTTPS_PROXY: 's', FTP_PROXY: 'f', ALL_PROXY: 'a', NO_PROXY: 'n' },
    ...{ http_proxy: 'h', https_proxy: 's', ftp_proxy: 'f', all_proxy: 'a', no_proxy: 'n' },
  });
});

it.each([
  ['unix:///run/a.sock', 'unix:///run/a.sock'],
  ['ssh://ann@far', 'ssh://ann@far'],
  ['far', 'tcp://far:2375'],
  ['tcp://[fd00::5]', 'tcp://[fd00::5]:2375'],
])('the entry of the engine %s replaces the whole default entry', (dockerHost, key) => {
  const text = JSON.stringify({ proxies: { default: { httpProxy: 'h' }, [key]: { noProxy: 'n' } } });
  expect(read(text, dockerHost).variables).toEqual({ NO_PROXY: 'n', no_proxy: 'n' });
  expect(read(text, 'tcp://other').variables).toEqual({ HTTP_PROXY: 'h', http_proxy: 'h' });
});

it.each([undefined, '{}', '{"proxies":null}', '{"proxies":{"default":{"httpProxy":"","noProxy":1}}}'])(
  'the configuration %s has no proxies',
  (text) => expect(read(text)).toEqual({ variables: {} }),
);

it('a damaged configuration is reported without its text', () => {
  expect(read('{"proxies":{"default":{"httpProxy":http://ann:pa55@proxy}}}')).toEqual({
    variables: {},
    problem: 'Cannot read the Docker configuration /home/ann/.docker/config.json: it is not valid JSON',
  });
});
