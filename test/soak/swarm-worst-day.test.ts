/** Two of three hosts are lost permanently. The manual recovers from the surviving member, or from a backup. */
import { describe, expect, it } from 'vitest';
import { digestId } from '../../src/zookeeper/index.js';
import { commandsOn, useSwarmHosts } from '../support/machines/swarm-hosts.js';
import { MANUAL_HOSTS, readSwarmManual, runManual } from '../support/scenarios/swarm-manual.js';

const CLOSED = 'ZKD_AUTH=digest:app:example zkd znode';
const TOKEN = 'zkd lock run /lock --quiet -- printenv ZKD_FENCING_TOKEN';
const NEXT = 'zkd znode create /queue/n- x --sequential --parents --quiet';
const numbersIn = (text: string): number[] => Array.from(text.matchAll(/n-(\d{10})/g), ([, number]) => Number(number));

describe.each([
  { from: 'the survivor', block: 3 },
  { from: 'the backup', block: 4 },
])('recovery from $from', ({ block }) => {
  const hosts = useSwarmHosts([...MANUAL_HOSTS, 'host5']);
  const { succeed, see } = commandsOn(hosts);

  it('keeps ACLs and counters, and fencing tokens increase, even if zkd is killed', async () => {
    const { ensemble, worstDay } = await readSwarmManual();
    await runManual(hosts, ensemble.slice(0, 3));
    await succeed(
      `${CLOSED} create /closed secret --acl digest:${digestId('app:example')}:cdrwa && ${NEXT} && zkd znode rm /queue/n-0000000000`,
    );
    // The writer uses only host1, so the surviving member has every acknowledged write.
    const writer = succeed(
      `eval "$(zkd cluster env)"; while ZKD_CONNECT=host1:2181 ${NEXT} >>written; do sleep 0.3; done`,
    );
    await see('cat written', 'n-0000000003');
    await runManual(hosts, worstDay.slice(0, 1));
    const token = BigInt(await succeed(TOKEN));
    await Promise.all([hosts.cutPower('host2'), hosts.cutPower('host3'), writer]);
    await runManual(hosts, worstDay.slice(1, 3));
    await see('zkd cluster status', 'zkd cluster rescue zk');

    const last = worstDay.slice(block, block + 1);
    const command = last[0]?.commands.trim() ?? '';
    await succeed(
      `${command} --verbose 2>said & until grep -q 'joins the ensemble' said; do kill -0 $! || { cat said; exit 1; }; sleep 0.1; done; kill -9 $!`,
    );
    await runManual(hosts, last);
    expect(await succeed('zkd cluster status; zkd cluster env', 'host5')).toMatch(
      /healthy, secure[^]*host1:2181,host4:2181,host5:2181/,
    );
    expect((await hosts.run('host4', 'zkd znode get /closed')).exitCode).toBe(11);
    expect(await succeed(`${CLOSED} get /closed`, 'host4')).toBe('secret');
    const kept = numbersIn(await succeed('zkd znode ls /queue'));
    expect(kept).toEqual(
      expect.arrayContaining(command.includes('rescue') ? numbersIn(await succeed('cat written')) : [1, 2, 3]),
    );
    expect(numbersIn(await succeed(NEXT))).toEqual([Math.max(...kept) + 1]);
    expect(BigInt(await succeed(TOKEN))).toBeGreaterThan(token);
  });

  if (block === 3)
    it('rebuilds a member, undoes a delete, and moves a member to a new host with the same name', async () => {
      await succeed('zkd cluster up zk --rebuild 4 --timeout 3m && zkd znode rm /closed');
      const [, undo] = /next: (.*)/.exec(await succeed('zkd znode history /closed --recursive')) ?? [];
      expect(await succeed(`${undo} --yes && ${CLOSED} get /closed`)).toMatch(/secret$/);
      expect(await succeed('zkd cluster exec --member 1 -- cat /proc/1/status')).toMatch(
        /CapBnd:\s0+\n[^]*NoNewPrivs:\s1/,
      );
      const token = (
        await succeed('docker node demote host5 >/dev/null; docker swarm join-token --quiet worker')
      ).trim();
      await succeed(
        `until docker swarm leave; do sleep 1; done; docker swarm join --token ${token} 10.0.0.1:2377`,
        'host5',
      );
      await see('zkd cluster status', 'zkd cluster up zk --replace-host host5=host5');
      await succeed(
        'zkd cluster rm zk --member 5 --force && zkd cluster up zk --replace-host host5=host5 --timeout 3m && zkd cluster status',
      );
    });
  else
    it('creates a second ensemble from the backup, and leaves nothing behind when both are removed', async () => {
      await succeed('zkd cluster restore zk.tar.gz copy --swarm --no-secure --yes');
      expect(await succeed(`${CLOSED} get /closed --connect host5:2182`)).toBe('secret');
      await succeed('zkd cluster restore copy --from-cluster copy --replace');
      await succeed('zkd cluster down copy --volumes && zkd cluster down zk --volumes');
      expect(await succeed('docker config ls --quiet; docker secret ls --quiet; docker service ls --quiet')).toBe('');
    });
});
