/** Commands on a server that is secured as in production, with TLS, client certificates and SASL. */
// @module-tag openssl
// @module-tag linux
import { describe, expect, it } from 'vitest';
import { imageOf } from '../../support/images.js';
import { isSoak } from '../../support/run/long-forms.js';
import { startSecuredServer } from '../../support/machines/secured-server.js';
import { expectFailure, succeed, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

describe.concurrent.each(isSoak ? ['3.8', '3.9'] : ['3.9'])('ZooKeeper %s that requires TLS', (release) => {
  it('serves all kinds of commands with the same variables, and an error names them if they are missing', async () => {
    const { secure, files } = await startSecuredServer(ensembles, { image: imageOf(release) });
    const connect = { ZKD_CONNECT: `localhost:${secure.port}` };
    const failure = {
      exitCode: 6,
      code: 'zookeeper-unavailable',
      messageParts: [`${connect.ZKD_CONNECT} requires TLS`],
    };
    const { suggestions } = await expectFailure(['znode', 'get', '/'], failure, { env: connect });
    expect(suggestions.join()).toContain('--tls-ca FILE');

    const env = {
      ...connect,
      ZKD_TLS_CA: files.ca,
      ZKD_TLS_CERT: files.cert,
      ZKD_TLS_KEY: files.key,
      ZKD_AUTH: 'sasl:alice:wonder',
    };
    await succeed(['znode', 'create', '/closed', 'hers', '--acl', 'sasl:alice:cdrwa'], { env });
    const denied = { exitCode: 11, code: 'denied', messageParts: ['permission denied'] };
    await expectFailure(['znode', 'get', '/closed'], denied, { env: { ...env, ZKD_AUTH: '' } });
    await succeed(['config', 'set', 'shop/db.url', 'jdbc:x'], { env });
    expect(await zkd(['config', 'exec', 'shop', '--pristine', '--', 'env'], { env })).toMatchObject({
      exitCode: 0,
      stdout: 'db_url=jdbc:x',
    });
    const held = await zkd(['lock', 'run', '/l', '--', 'sh', '-c', 'echo "$ZKD_LOCK_PATH"'], { env });
    expect(held).toMatchObject({ exitCode: 0, stdout: '/l', stderr: '' });
    const { sessions } = await succeed<{ readonly sessions: readonly { readonly address: string }[] }>(
      ['session', 'ls'],
      { env },
    );
    expect(sessions.map(({ address }) => address)).toEqual([expect.stringMatching(/^[\d.]+:\d+$/)]);
  });
});
