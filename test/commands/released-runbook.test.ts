/**
 * Runs the functions with which the released runbooks call zkd, in a real bash. The current commands answer them on
 * fakes. test/e2e/cluster/released-runbook.test.ts runs a complete script. What killed runbooks have left is data, so
 * it is also tested for releases whose scripts are not kept. Samples: test/released.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Duplex, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ZkdError } from '../../src/errors.js';
import { asShellWord } from '../../src/runtime/text/encode-text.js';
import type { Address, RoundTrip, ServerProbe } from '../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { createFakeKubectl, notFound } from '../fakes/fake-kubectl.js';
import { releasesWith } from '../released/releases.js';
import {
  readInterruptedRunbook,
  readRunbook,
  recreateRestoreSources,
  recreateWorkFolder,
  RUNBOOKS,
} from '../released/runbook-sample.js';
import { readSample } from '../released/samples.js';
import { loadCommand } from '../support/commands.js';
import { runCommand } from '../support/run-command.js';
import { ExternalServers } from '../support/worlds/external-servers-world.js';

useFakeHostPorts();

// On a busy machine, compiling these commands takes longer than a test may.
await Promise.all(['rescue', 'restore', 'unpack', 'wait', 'status'].map((verb) => loadCommand(`cluster:${verb}`)));
await loadCommand('remote:ls');
await import('../../src/operations/runbook/index.js');

interface Ended {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Answers a call of zkd. `id` is a command such as `cluster:wait`. */
type Responder = (id: string, argv: string[]) => Promise<Ended>;

const NO_ENGINE = new ZkdError('engine-unavailable', 'There is no engine');
const START_FOLDER = process.cwd();
const HOSTS = ['zk1', 'zk2', 'zk3'];

/** The functions that call zkd. `wait_until_serving` only shows the output to the operator. */
const CALLERS = ['wait_until_serving', 'verify', 'check_remote', 'list_serving', 'check_with_zkd', 'prepare_data'];

/**
 * Sends each call of zkd to the test, which leaves the output in files and replies with the exit code. The script
 * starts with an empty work folder, has found no serving server, and gets no shell on its servers.
 */
const BRIDGE = `
call_test() {
  local status
  printf '%s\\0' "$PWD" "$@" >"$BASE/call"
  echo >&3
  read -r status <&3
  cat "$BASE/stdout"
  cat "$BASE/stderr" >&2
  return "$status"
}
ZKD=(call_test)
WORK=$BASE/work
serving=''
server_shell() { false; }
cd "$BASE"
mkdir -p "$WORK"`;

let servers: ExternalServers;
beforeEach(async () => {
  servers = await ExternalServers.create();
  // Each call changes to the folder of the script.
  onTestFinished(() => process.chdir(START_FOLDER));
});

async function answerCall(respond: Responder): Promise<number> {
  const call = await readFile(join(servers.folder, 'call'), 'utf8');
  const [folder = '', topic, verb, ...argv] = call.split('\0').slice(0, -1);
  process.chdir(folder);
  const { exitCode, stdout, stderr } = await respond(`${topic}:${verb}`, argv);
  await writeFile(join(servers.folder, 'stdout'), stdout);
  await writeFile(join(servers.folder, 'stderr'), stderr);
  return exitCode;
}

/** Runs shell code with the variables and functions of a runbook, in place of its steps. */
async function evaluate(script: string, code: string, respond: Responder): Promise<Ended> {
  const file = join(servers.folder, 'recover.sh');
  await writeFile(file, [script.slice(0, script.lastIndexOf('main "$@"')), BRIDGE, code].join('\n'));
  const child = spawn('bash', [file], { stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
  const ended = Promise.all([once(child, 'close'), text(child.stdout as Readable), text(child.stderr as Readable)]);
  const channel = child.stdio[3] as Duplex;
  try {
    for await (const _call of createInterface({ input: channel })) channel.write(`${await answerCall(respond)}\n`);
  } finally {
    channel.destroy();
  }
  const [, stdout, stderr] = await ended;
  return { exitCode: child.exitCode ?? -1, stdout, stderr };
}

/** Returns the client ports of three healthy servers at this zxid. The first server that is queried is the leader. */
function createProbe(zxid: bigint, queried = new Set<string>()): ServerProbe {
  const readStatus = async ({ host, port }: Address): Promise<string> => {
    const [leader] = queried.add(`${host}:${port}`);
    const mode = leader === `${host}:${port}` ? 'leader' : 'follower';
    return `Zookeeper version: 3.9.3-x\nZxid: 0x${zxid.toString(16)}\nMode: ${mode}\nNode count: 9\n`;
  };
  const roundTrip = async (): Promise<RoundTrip> => ({
    outcome: 'done',
    session: { id: 1n, password: Buffer.alloc(16) },
  });
  return Object.assign(readStatus, { roundTrip });
}

describe.each(releasesWith('runbooks').flatMap((release) => RUNBOOKS.map((name) => [release, name] as const)))(
  'the runbook of %s for %s',
  (release, name) => {
    let script: string;
    let copies: string;
    beforeEach(async () => {
      const hosts = Object.fromEntries(HOSTS.map((host, index) => [`host-${index + 1}.example`, host]));
      script = readRunbook(release, name, servers.folder, { ...hosts, 'ssh -F /folder-of-ssh/config': 'false' });
      copies = await recreateRestoreSources(release, servers.folder);
      await servers.setFacts(...HOSTS.map((host, index) => `server.${index + 1}=${host}:2888:3888`));
    });

    /** Runs the code for the fake servers, whichever platform the runbook was written for. */
    function evaluateOnFakes(code: string, respond: Responder = servers.run.bind(servers)): Promise<Ended> {
      const target = ['--connect', servers.connect, '--exec-via', servers.execVia];
      return evaluate(script, `TARGET=(${target.map(asShellWord).join(' ')})\n${code}`, respond);
    }

    /** Runs step 4 on the copies of the killed runbook, and returns the epoch of the last prepared transaction log. */
    async function prepareData(): Promise<bigint> {
      const { exitCode, stdout, stderr } = await evaluateOnFakes(`
        mkdir -p "$WORK/stopped"
        for index in 0 1 2; do
          mv ${asShellWord(copies)}/oldplain-$((index + 1)) "$WORK/stopped/\${SERVERS[index]}"
        done
        prepare_data`);
      expect(exitCode, stdout + stderr).toBe(0);
      const listPrepared = (kind: string) => readdir(join(servers.folder, 'work/prepared', kind, 'version-2'));
      expect(await listPrepared('data')).toContainEqual(expect.stringMatching(/^snapshot\./));
      const firstZxids = (await listPrepared('datalog')).map((log) => BigInt(log.replace('log.', '0x')));
      return BigInt(Math.max(...firstZxids.map((zxid) => Number(zxid >> 32n))));
    }

    function verifyAt(zxid: bigint): Promise<Ended> {
      const queryServer = createProbe(zxid);
      return evaluateOnFakes('SCRIPT=$0; verify', (id, argv) => runCommand(id, argv, NO_ENGINE, { queryServer }));
    }

    it('calls zkd only in the functions that these tests run', () => {
      const functions = script.split(/^(?=\w+\(\) )/m);
      const callers = functions
        .filter((code) => /\bzkd (cluster|remote ls) /.test(code))
        .map((code) => /^\w+/.exec(code)?.[0]);
      expect(callers).toEqual(CALLERS);
    });

    it('continues after step 1 if the servers have no quorum', async () => {
      for (const host of HOSTS) servers.withoutQuorum.add(host);
      const { exitCode, stdout, stderr } = await evaluateOnFakes('check_with_zkd; echo continues');
      expect({ exitCode, stderr }, stdout).toEqual({ exitCode: 0, stderr: '' });
      expect(stdout).toMatch(/^continues$/m);
      // The script hides the lines about its dry run, which would tell the operator that nothing will change.
      expect(stdout).not.toMatch(/dry run|\/dev\/null/i);
    });

    it('ends in step 1 if a quorum serves, unless the user has chosen the data', async () => {
      const { exitCode, stdout } = await evaluateOnFakes('check_with_zkd; echo continues');
      expect(exitCode, stdout).toBe(0);
      expect(/^continues$/m.test(stdout), stdout).toBe(!script.includes('\nREQUEST=(rescue)\n'));
    });

    it('fails in step 1 if a server has data only in its memory', async () => {
      servers.zxid += 100n;
      const { exitCode, stdout } = await evaluateOnFakes('check_with_zkd; echo continues');
      expect(exitCode, stdout).toBe(12);
    });

    it('prepares the data, and accepts servers only if they have reached its epoch', async () => {
      const firstZxid = (await prepareData()) << 32n;
      const behind = await verifyAt(firstZxid - 1n);
      expect(behind.exitCode).toBe(1);
      expect(behind.stderr).toContain(`A server is at 0x${(firstZxid - 1n).toString(16)},`);
      const loaded = await verifyAt(firstZxid);
      expect(loaded.exitCode, loaded.stderr).toBe(0);
      expect(loaded.stdout).toContain('serve the recovered data');
    });

    it('selects its own servers in every command', async () => {
      const calls: Parameters<Responder>[] = [];
      await evaluate(script, 'check_with_zkd; touch "$WORK/prepared.txt"; verify', async (...call) => {
        calls.push(call);
        // A failure of the first wait makes the script run the second.
        return { exitCode: calls.length === 2 ? 7 : 0, stdout: '', stderr: '' };
      });
      expect(calls).toHaveLength(4);
      for (const [id, argv] of calls) {
        const queried = new Set<string>();
        const { env, readCalls } = await createFakeKubectl({ ' get ': notFound('statefulsets.apps', 'zookeeper') });
        const { stderr } = await runCommand(id, argv, NO_ENGINE, { env, queryServer: createProbe(1n, queried) });
        const selected = name.startsWith('kubernetes') ? (await readCalls()).join() : [...queried].sort().join();
        const expected = name.startsWith('kubernetes') ? '--namespace=prod' : /^TARGET_NAME=(.*)/m.exec(script)?.[1];
        expect(selected, `${id}: ${stderr}`).toContain(expected);
      }
    });
  },
);

describe.each(releasesWith('runbooks'))('a runbook of %s', (release) => {
  const respond: Responder = (id, argv) => servers.run(id, argv);
  const readScript = (): string => readRunbook(release, 'remote-rescue', servers.folder);

  it('finds the servers that serve clients, also if the ensemble is not healthy', async () => {
    const code = `TARGET=(--connect ${servers.connect}); list_serving`;
    const listServing = async () => (await evaluate(readScript(), code, respond)).stdout.split('\n').filter(Boolean);
    const addresses = servers.connect.split(',');
    expect(await listServing()).toEqual(addresses);
    servers.withoutQuorum.add('zk3');
    expect(await listServing()).toEqual(addresses.slice(0, 2));
    for (const host of HOSTS) servers.withoutQuorum.add(host);
    expect(await listServing()).toEqual([]);
  });

  it('accepts its remote only with the settings that it had', async () => {
    await mkdir(join(servers.folder, 'zkd'));
    async function checkRemote(replacements: Record<string, string>): Promise<Ended> {
      const remotes = readSample(`${release}/runbook-remotes.json`, replacements);
      await writeFile(join(servers.folder, 'zkd/remotes.json'), remotes, { mode: 0o600 });
      return evaluate(readScript(), 'check_remote', respond);
    }
    expect(await checkRemote({})).toMatchObject({ exitCode: 0, stderr: '' });
    const moved = await checkRemote({ 28241: '2181' });
    expect(moved).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('has changed') as string });
  });

  it('advises keeping the old files if the prepared data leaves out some of their writes', async () => {
    const copy = join(await recreateRestoreSources(release, servers.folder), 'oldplain-3');
    const logs = join(copy, 'datalog/version-2');
    for (const name of await readdir(logs)) {
      const log = await readFile(join(logs, name), 'latin1');
      await writeFile(join(logs, name), log.replace('second', 'sacond'), 'latin1');
    }
    const code = `
      mkdir "$WORK/stopped"
      mv ${asShellWord(copy)} "$WORK/stopped"
      UNPACK+=(--accept-data-loss)
      prepare_data >/dev/null
      advise_on_old_files`;
    const { exitCode, stdout, stderr } = await evaluate(readScript(), code, respond);
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toMatch(/^Keep .*\n.*\n {2}zkd znode history /m);
  });
});

it.each(releasesWith('interrupted-runbook.json'))(
  'unpack reads the copies in the folder that a killed runbook of %s has left',
  async (release) => {
    const work = await recreateWorkFolder(release, servers.folder);
    const copies = [1, 2, 3].map((id) => join(work, 'stopped', `oldplain-${id}`));
    // The copies of 0.5.0 do not tell the ids of their servers.
    expect(copies.filter((copy) => existsSync(join(copy, 'data/myid')))).toEqual(release === 'v6' ? [] : copies);
    const prepared = join(work, 'prepared');
    const sources = [...copies, join(work, 'running/oldplain-3')].flatMap((copy) => ['--from-dir', copy]);
    const targets = ['--data-dir', join(prepared, 'data'), '--data-log-dir', join(prepared, 'datalog')];
    const unpacked = await runCommand('cluster:unpack', [...sources, ...targets, '--accept-data-loss'], NO_ENGINE);
    expect(unpacked.exitCode, unpacked.stderr).toBe(0);

    for (const [path, { text: data }] of Object.entries(readInterruptedRunbook(release).ledger)) {
      const result = await runCommand('znode:history', [path, '--data', '--from-dir', prepared], NO_ENGINE);
      expect(result, path).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(data) as string });
    }
  },
);

it.each(releasesWith('interrupted-statefulset.json'))(
  'status explains the StatefulSet that a killed runbook of %s has left',
  async (release) => {
    const sample = readSample(`${release}/interrupted-statefulset.json`);
    const [, id] = /\\"runbook\\":\\"(\w+)/.exec(sample) ?? [];
    const { env } = await createFakeKubectl({ 'statefulsets.apps': sample });
    const { exitCode, stderr } = await runCommand('cluster:status', ['--kube', 'prod/zk-zookeeper'], NO_ENGINE, {
      env,
    });
    expect(exitCode).toBe(6);
    expect(stderr).toContain('from 3 to 0');
    expect(stderr).toContain(`zkd-recovery-${id}`);
    expect(stderr).toContain('"spec":{"replicas":3,"ordinals":null}');
  },
);
