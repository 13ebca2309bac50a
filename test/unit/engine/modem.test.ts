import { Readable } from 'node:stream';
import { afterEach, expect, it, vi } from 'vitest';
import { DockerClient, NO_CREDENTIALS } from '../../../src/engine/docker/client.js';
import { createSender, type Modem } from '../../../src/engine/docker/modem.js';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

/** Returns a client that records its requests in `sent`. */
function recorded() {
  const sent: object[] = [];
  const modem: Modem = {
    dial(request, callback) {
      sent.push(request);
      callback(null, Object.assign(Readable.from(['{"Id":"c1"}']), { statusCode: 201, headers: {} }));
    },
  };
  return { sent, docker: new DockerClient(createSender(modem, '1.41')) };
}

it('the body of a request is neither in its URL nor in its headers, which proxies write to logs', async () => {
  const { sent, docker } = recorded();
  await docker.createContainer({ name: 'web', Env: ['PASSWORD=hidden'] });
  await docker.createSecret({ Name: 'key', Data: 'hidden' });
  await docker.createService(NO_CREDENTIALS, { Name: 'hidden' });
  const request = (_query: object, _body: object): unknown =>
    expect.objectContaining({ options: { _query, _body }, authconfig: undefined });
  expect(sent).toEqual([
    request({ name: 'web' }, { Env: ['PASSWORD=hidden'] }),
    request({}, { Name: 'key', Data: 'hidden' }),
    request({}, { Name: 'hidden' }),
  ]);
});

it('ZKD_DEBUG=engine logs a request with its status and duration, but without its data', async () => {
  vi.stubEnv('ZKD_DEBUG', 'zookeeper,engine');
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  await recorded().docker.createSecret({ Name: 'key', Data: 'hidden' });
  expect(write.mock.calls).toEqual([[expect.stringMatching(/^engine: POST \/secrets\/create: 201 \([\d.]+ ms\)\n$/)]]);
});
