/** Finding the files and the log of a server on a host, however it was started and whether or not it runs. */
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { startSshHosts, type SshHost, type SshHosts } from '../support/machines/ssh-hosts.js';
import { docker, succeed, useEnsembles } from '../support/scenario.js';
import { readDoctorFindings } from '../support/scenarios/plain-servers.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();

/** A program with a server inside, and without a configuration file. */
const EMBEDDED = `public class Embedded {
  public static void main(String[] args) throws Exception {
    var server = new org.apache.zookeeper.server.ZooKeeperServer(new java.io.File(args[1]), new java.io.File(args[2]), 2000);
    org.apache.zookeeper.server.ServerCnxnFactory.createFactory(Integer.parseInt(args[0]), 60).startup(server);
    Thread.sleep(Long.MAX_VALUE);
  }
}`;
const JAVA =
  'eval "$(zkServer.sh print-cmd 2>/dev/null | grep -o -- \'-cp "[^"]*"\' | sed \'s/-cp /export CLASSPATH=/\')"; exec java -Xmx128m $SERVER_JVMFLAGS';

describe('a server on a host', { tags: ['sshd', 'root'] }, () => {
  let ssh: SshHosts;
  let host: SshHost;
  const asRoot = (script: string, ...args: string[]) => docker('exec', host.container, 'bash', '-ec', script, ...args);
  const target = (port: number, execVia = ssh.execViaSudo) => [
    `--connect=${host.address}:${port}`,
    `--exec-via=${execVia}`,
    '--timeout=60s',
  ];
  const history = (port: number, ...flags: string[]) => zkd(['znode', 'history', '/', '-r', ...target(port), ...flags]);
  const readLog = async (port: number, execVia?: string) =>
    (await zkd(['cluster', 'logs', ...target(port, execVia)])).stdout;

  async function writeZnode(port: number): Promise<void> {
    await succeed(['cluster', 'wait', `--connect=${host.address}:${port}`, '--timeout=120s']);
    await succeed(['znode', 'create', `/on-${port}`, ...target(port)]);
  }

  /** Starts a second server on the host. */
  async function start(port: number, command: string): Promise<void> {
    await docker(
      'exec',
      '--detach',
      '--user=zookeeper',
      host.container,
      'bash',
      '-c',
      `echo $$ >/tmp/second.pid; ${command}`,
    );
    await writeZnode(port);
  }

  const stop = () =>
    asRoot(
      'pid=$(cat /tmp/second.pid) || exit 0; rm /tmp/second.pid; kill -9 $pid; while [ -s /proc/$pid/exe ]; do sleep 0.1; done',
    );

  /** Writes a configuration as an editor on Windows would. */
  async function configure(file: string, port: number, dataDir: string): Promise<void> {
    const text = [`dataDir = ${dataDir} `, `clientPort=${port}`, 'admin.enableServer=false', ''].join('\r\n');
    await asRoot('install -d -o zookeeper "${0%/*}" "$2"; printf %s "$1" >"$0"', file, text, dataDir);
  }

  async function expectOwnHistory(port: number, exitCode: number, ...flags: string[]): Promise<void> {
    const result = await history(port, ...flags);
    expect(result.stdout.match(/\/on-\d+/g), result.stderr).toEqual([`/on-${port}`]);
    expect(result.exitCode).toBe(exitCode);
  }

  beforeAll(async () => {
    ssh = await startSshHosts(ensembles, { size: 1, canMount: true });
    host = ssh.hosts[0] ?? expect.fail();
    await writeZnode(2181);
  }, 300_000);
  afterEach(stop);

  it('is found behind a mapped port', async () => {
    const relay = `--via-command=docker exec -i ${host.container} bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; cat <&0 >&3 2>&- & exec cat <&3' %h %p`;
    expect((await history(32_181, relay)).stdout).toContain('/on-2181');
  });

  it('is not mistaken for its neighbour while it is stopped, and is found with --server-config', async () => {
    await configure('/srv/odd/server.conf', 2182, '/srv/odd/my data');
    await asRoot('install -d -o zookeeper /srv/disk; ln -s /srv/disk "/srv/odd/my data/version-2"');
    await start(2182, `${JAVA} org.apache.zookeeper.server.quorum.QuorumPeerMain /srv/odd/server.conf`);
    await expectOwnHistory(2182, 0);
    expect((await history(2181, '--server-config=/srv/odd/server.conf')).stderr).toContain(
      'not the folder in the file',
    );
    await stop();
    expect(await history(2182)).toMatchObject({
      stdout: '',
      stderr: expect.stringContaining('--server-config') as string,
    });
    expect(await readLog(2182)).toBe('');
    expect((await history(2182, '--server-config=/srv/typo')).stderr).toContain('it has no file /srv/typo');
    await expectOwnHistory(2182, 9, '--server-config=/srv/odd/server.conf');
  });

  it.each([
    ['its open log', 2183, '/tmp/a /tmp/a', 'srvr'],
    ['conf', 2184, '/tmp/b /tmp/c', 'conf'],
  ])('is found inside another program through %s', async (_, port, folders, word) => {
    await asRoot('printf %s "$0" >/tmp/Embedded.java', EMBEDDED);
    await start(port, `${JAVA} -Dzookeeper.4lw.commands.whitelist=${word} /tmp/Embedded.java ${port} ${folders}`);
    await expectOwnHistory(port, 0);
  });

  it("is found in Kafka's folders after it has stopped", async () => {
    const file = '/opt/kafka/config/zookeeper.properties';
    await configure(file, 2185, '/srv/kafka');
    await asRoot('install -d -o zookeeper /opt/kafka/logs');
    await start(2185, `${JAVA} org.apache.zookeeper.server.quorum.QuorumPeerMain ${file} &>/opt/kafka/logs/server.log`);
    await stop();
    await expectOwnHistory(2185, 9);
    expect(await readLog(2185)).toMatch(/binding to port .*:2185/);
  });

  it('has its log in journald, also after it has stopped', async () => {
    const unit = '/sys/fs/cgroup/system.slice/zookeeper.service';
    await configure('/etc/zookeeper/conf/zoo.cfg', 2186, '/srv/unit');
    await asRoot(`mount -t cgroup2 none /sys/fs/cgroup; mkdir -p ${unit} /run/systemd/journal
      tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
      /usr/lib/systemd/systemd-journald &>/dev/null &
      timeout 60 sh -c 'until [ -S /run/systemd/journal/stdout ]; do sleep 0.1; done'`);
    const server =
      'systemd-cat setpriv --reuid=zookeeper --regid=zookeeper --clear-groups zkServer.sh start-foreground';
    const script = `echo $$ | tee /tmp/second.pid >${unit}/cgroup.procs; exec ${server} /etc/zookeeper/conf/zoo.cfg`;
    await docker('exec', '--detach', host.container, 'bash', '-c', script);
    await writeZnode(2186);
    const asSuperUser = ssh.execViaSudo.replace('-u zookeeper', '');
    expect(await readLog(2186, asSuperUser)).toMatch(/binding to port .*:2186/);
    expect((await zkd(['cluster', 'logs', ...target(2186)])).stderr).toContain('may not read the journal');
    await stop();
    expect(await readLog(2186, asSuperUser)).toMatch(/binding to port .*:2186/);
  });

  it('fails the doctor once its log is damaged, and once its files are deleted', async () => {
    const readFinding = async () => (await readDoctorFindings(target(2181)))['persistence'];
    expect(await readFinding()).not.toMatch(/^fail/);
    await asRoot(`printf broken | dd of=${ssh.dataFolder}/version-2/log.1 bs=1 seek=40 conv=notrunc`);
    expect(await readFinding()).toMatch(/^fail.*damaged: log\.1/);
    await asRoot(`rm ${ssh.dataFolder}/version-2/*`);
    expect(await readFinding()).toMatch(/^fail.*no snapshot and no transaction log.*znode export/);
  });
});
