/** Sessions of third-party ZooKeeper clients, Python's kazoo and `zkCli.sh`, that stay open until `end` is called. */
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import type { CreateMode } from '../../../src/zookeeper/index.js';
import { CACHE } from '../machines/machine.js';

export interface NewNode {
  readonly path: string;
  readonly data: Buffer;
  /** Entries as `scheme:id:permissions`. */
  readonly acl: readonly string[];
  readonly mode: CreateMode;
}

export interface ExternalNode {
  readonly path: string;
  /** The data, or null if it is binary and the client can show only text. */
  readonly data: Buffer | null;
  readonly length: number;
  readonly acl: readonly string[];
  /** The owner of an ephemeral node, or null for other nodes. */
  readonly session: string | null;
}

export interface ExternalClient {
  readonly session: string;
  /** Creates the nodes, and returns their paths in the same order. */
  create(nodes: readonly NewNode[]): Promise<string[]>;
  read(paths: readonly string[]): Promise<ExternalNode[]>;
  /** Closes the session. */
  end(): Promise<void>;
}

/** The time to live of TTL nodes. */
export const TTL_MS = 600_000;

export const KAZOO = join(CACHE, 'kazoo');
const PEER = fileURLToPath(new URL('kazoo/peer.py', import.meta.url));

/** The text of each node of a tree, by its path relative to the root. */
export type KazooTree = Readonly<Record<string, string>>;

export interface KazooClient extends ExternalClient {
  tree(root: string): Promise<KazooTree>;
  /** Returns the paths whose data is null, as opposed to empty. */
  findNullData(paths: readonly string[]): Promise<string[]>;
}

/** Opens a kazoo session. `auth` has the format of `ZKD_AUTH`. */
export async function openKazoo(connect: string, ...auth: readonly string[]): Promise<KazooClient> {
  const child = execa('python3', [PEER, connect, ...auth], {
    env: { PYTHONPATH: KAZOO },
    stdin: 'pipe',
    buffer: { stdout: false },
    reject: false,
  });
  const lines: AsyncIterator<string, undefined> = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const readResponse = async <T>(): Promise<T> => {
    const line = await lines.next();
    if (line.done !== true) return JSON.parse(line.value) as T;
    throw new Error(`kazoo has ended; bin/setup --yes --with-tests brings what it needs\n${(await child).stderr}`);
  };
  const request = <T>(operation: string, argument: unknown): Promise<T> => {
    child.stdin.write(`${JSON.stringify([operation, argument])}\n`);
    return readResponse<T>();
  };
  const { session } = await readResponse<{ session: string }>();
  return {
    session,
    create: (nodes) =>
      request(
        'create',
        nodes.map(({ data, ...node }) => ({ ...node, base64: data.toString('base64') })),
      ),
    async read(paths) {
      const nodes = await request<(Omit<ExternalNode, 'data'> & { readonly base64: string })[]>('read', paths);
      return nodes.map(({ base64, ...node }) => ({ ...node, data: Buffer.from(base64, 'base64') }));
    },
    tree: (root) => request('tree', root),
    findNullData: (paths) => request('nulls', paths),
    async end() {
      child.stdin.end();
      const { exitCode, stderr } = await child;
      if (exitCode !== 0) throw new Error(`kazoo has failed\n${stderr}`);
    },
  };
}

export interface ZkCliOptions {
  /** A running member, in which the client runs. */
  readonly container: string;
  /** The server's address inside that container. */
  readonly address: string;
  readonly auth: string;
}

const FLAGS: Readonly<Record<CreateMode, readonly string[]>> = {
  persistent: [],
  'persistent-sequential': ['-s'],
  ephemeral: ['-e'],
  'ephemeral-sequential': ['-e', '-s'],
  container: ['-c'],
  ttl: ['-t', `${TTL_MS}`],
  'ttl-sequential': ['-s', '-t', `${TTL_MS}`],
};

/**
 * Starts `zkCli.sh` so that it runs no command before it has printed the event of its connection. Another thread prints
 * that event, and would otherwise do so in the middle of a command's output.
 */
export const ZK_CLI = ['zkCli.sh', '-waitforconnection'];

const PROMPT = /\[zk: [^\]]*\] /;

/** Opens an interactive `zkCli.sh` session. It can write only text without quotes, backslashes or exclamation marks. */
export async function openZkCli({ container, address, auth }: ZkCliOptions): Promise<ExternalClient> {
  const child = execa('docker', ['exec', '--interactive', container, ...ZK_CLI, '-server', address], {
    stdin: 'pipe',
    buffer: false,
    reject: false,
  });
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => (stdout += chunk));
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (stderr += chunk));
  let commandCount = 0;
  /** Enters the commands. Returns the stdout of each one, and the stderr lines of all of them. */
  const type = async (
    commands: readonly string[],
  ): Promise<{ readonly printed: string[]; readonly stderrLines: string[] }> => {
    // zkCli.sh prints a prompt on stdout after each command. On stderr, the error about a missing node marks the end.
    const mark = `get /no-such-${commandCount}`;
    const endMarker = `Node does not exist: ${mark.slice('get '.length)}`;
    const before = commandCount;
    const stderrOffset = stderr.length;
    commandCount += commands.length + 1;
    child.stdin.write([...commands, mark, ''].join('\n'));
    const isDone = async (): Promise<true | undefined> =>
      (stdout.split(PROMPT).length > commandCount + 1 && stderr.includes(endMarker)) || undefined;
    if (!(await retryUntil(isDone, { timeoutMs: 60_000, intervalMs: 20 })))
      throw new Error(`zkCli.sh does not answer\n${stdout.slice(-2000)}\n${stderr}`);
    const output = stdout.replaceAll(/\nWATCHER::\n\nWatchedEvent .*\n/g, '');
    const sections = output.split(PROMPT).slice(before + 1, commandCount);
    // JLine 2 repeats the command after the prompt. JLine 3, which ZooKeeper uses since 3.9.5, does not.
    const isEchoed = output.includes(`] ${mark}`);
    return {
      printed: sections.map((section) => (isEchoed ? section.slice(section.indexOf('\n') + 1) : section)),
      stderrLines: stderr
        .slice(stderrOffset)
        .split('\n')
        .filter((line) => line !== '' && line !== endMarker),
    };
  };
  // The client logs its session id on stdout once it is connected.
  const isConnected = async (): Promise<string | undefined> => /session id = (0x[0-9a-f]+)/.exec(stdout)?.[1];
  const session = await retryUntil(isConnected, { timeoutMs: 60_000, intervalMs: 20 });
  if (session === undefined) throw new Error(`zkCli.sh does not connect\n${stdout}\n${stderr}`);
  const { stderrLines: help } = await type([`addauth ${auth.replace(':', ' ')}`, 'help']);
  // `get -b` exists since ZooKeeper 3.9.
  const base64 = help.some((line) => /^\s*get .*\[-b\]/.test(line)) ? ' -b' : '';
  return {
    session,
    async create(nodes) {
      const lines = nodes.map(({ path, data, acl, mode }) =>
        ['create', ...FLAGS[mode], quoted(path), quoted(data.toString()), acl.join(',')].join(' '),
      );
      const { stderrLines } = await type(lines);
      return stderrLines.map((line) => {
        if (!line.startsWith('Created ')) throw new Error(`zkCli.sh: ${line}`);
        return line.slice('Created '.length);
      });
    },
    async read(paths) {
      const { printed, stderrLines } = await type(
        paths.flatMap((path) => [`get -s${base64} ${quoted(path)}`, `getAcl ${quoted(path)}`]),
      );
      if (stderrLines.length > 0) throw new Error(`zkCli.sh: ${stderrLines.join('\n')}`);
      return paths.map((path, index) => {
        const [node = '', acl = ''] = printed.slice(2 * index, 2 * index + 2);
        const end = node.lastIndexOf('\ncZxid = ');
        const length = Number(/^dataLength = (\d+)$/m.exec(node.slice(end))?.[1]);
        const owner = /^ephemeralOwner = (0x[0-9a-f]+)$/m.exec(node.slice(end))?.[1];
        const data = Buffer.from(length === 0 ? '' : node.slice(0, end), base64 === '' ? 'utf8' : 'base64');
        return {
          path,
          data: base64 !== '' || data.length === length ? data : null,
          length,
          acl: Array.from(
            acl.matchAll(/^'(\w+),'(.*)\n: (\w+)$/gm),
            ([, scheme, id, letters]) => `${scheme}:${id}:${letters}`,
          ),
          session: owner === '0x0' || owner === undefined ? null : owner,
        };
      });
    },
    async end() {
      child.stdin.end('quit\n');
      await child;
    },
  };
}

function quoted(text: string): string {
  if (/['"\\!\n]/.test(text)) throw new Error(`zkCli.sh cannot be given ${JSON.stringify(text)}`);
  return `'${text}'`;
}
