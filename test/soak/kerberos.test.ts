/** Commands that keep running with Kerberos, while tickets expire and servers restart. */
// @module-tag kerberos
// @module-tag linux
import { beforeAll, describe, expect, it } from 'vitest';
import { imageOf } from '../support/images.js';
import { startRealm, waitFor, type Realm } from '../support/machines/kerberos-realm.js';
import { findWatchedServer, startKerberosServers, type KerberosServers } from '../support/machines/kerberos-servers.js';
import { docker, succeed, useEnsembles } from '../support/scenario.js';
import { followZkd, startZkd, zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const LIFETIME = '15s';

describe.each(['3.8', '3.9'])('on ZooKeeper %s', (release) => {
  let realm: Realm;
  let ensemble: KerberosServers;
  let keytab: string;
  let withKeytab: Readonly<Record<string, string>>;

  beforeAll(async () => {
    realm = await startRealm(ensembles);
    keytab = await realm.addPrincipals('alice.keytab', 'alice');
    await realm.admin(`modprinc -maxlife ${LIFETIME} alice`);
    ensemble = await startKerberosServers(ensembles, realm, { image: imageOf(release) });
    const timeouts = { ZKD_TIMEOUT: '30s', ZKD_SESSION_TIMEOUT: '40s' };
    withKeytab = { ...realm.env, ...timeouts, ZKD_CONNECT: ensemble.connect, ZKD_AUTH_FILE: keytab };
    await succeed(['znode', 'create', '/closed', '--acl', 'sasl:alice:cdrwa'], { env: withKeytab });
  });

  async function restart(container: string): Promise<void> {
    await docker('restart', '--time', '0', container);
    await ensemble.waitUntilServing();
  }

  it('a lock with a keytab survives the expiry of its ticket, and the restart of every server', async () => {
    const holder = startZkd(['lock', 'hold', '/closed/lock'], { env: withKeytab });
    const inspect = ['lock', 'inspect', '/closed/lock', '--check'];
    await waitFor('the lock', async () => (await zkd(inspect, { env: withKeytab })).exitCode === 10);
    const listContenders = () => succeed(['znode', 'ls', '/closed/lock'], { env: withKeytab });
    const contenders = await listContenders();
    // This ticket is newer than that of the holder.
    await realm.waitForExpiry(await realm.kinit('alice', keytab));
    for (const { container } of ensemble.servers) await restart(container);
    expect(await listContenders()).toEqual(contenders);
    holder.kill('SIGINT');
    const { stderr } = await holder;
    expect(stderr).not.toMatch(/Kerberos|^Error/m);
    expect((await zkd(inspect, { env: withKeytab })).exitCode, 'the holder could still delete its znode').not.toBe(10);
  });

  it('a watch outlives the ticket of kinit until it has to reconnect, and then names the expiry', async () => {
    const ticket = await realm.kinit('alice', keytab);
    const env = { ...withKeytab, ...ticket, ZKD_AUTH_FILE: '', ZKD_AUTH: 'kerberos' };
    const watch = followZkd(['znode', 'watch', '/closed'], { env });
    await watch.waitForOutput('Watching');
    await realm.waitForExpiry(ticket);
    await succeed(['znode', 'set', '/closed', 'later'], { env: withKeytab });
    await watch.waitForOutput('changed');
    await restart((await findWatchedServer(ensemble)).container);
    await watch.waitForOutput('your ticket has expired');
  });
});
