/**
 * Simulates HAProxy and `inside.pl` in the containers of a fake engine: slots that commands change, a configuration
 * check, and a master that counts its reloads. It responds in HAProxy's formats, and takes its initial slots from the
 * configuration file.
 */
import { CONFIGURATION_FILE, FOLDER, MEMORY_FILE } from '../../src/services/balancer/model/names.js';
import { formatSections, parseSections } from '../../src/services/balancer/haproxy/sections.js';
import type { ExecOptions, ExecResult } from '../../src/engine/index.js';
import type { FakeContainer, FakeEngine } from './fake-engine.js';

interface FakeSlot {
  address: string;
  port: string;
  weight: string;
  isUsed: boolean;
  /** The id that HAProxy looks up instead of using `address`. */
  name?: string;
}

interface FakeMaster {
  readonly startedAt: string | null;
  reloads: number;
  failed: number;
  worker: number;
  slots: FakeSlot[];
}

const FREE: FakeSlot = { address: '127.0.0.1', port: '9', weight: '1', isUsed: false };
const NO_ADDRESS = '-';
const OWNER = { uid: 99, gid: 99, mode: 0o600 };

export class FakeHaproxy {
  /** Returns the error of `haproxy -c` for a configuration, or undefined if it is valid. */
  onCheck: (configuration: string) => string | undefined = () => undefined;
  /** Whether a worker with this configuration starts. */
  onReload: (configuration: string) => boolean = () => true;
  /** Called before each run of the script, to simulate concurrent changes. */
  onMode: ((container: FakeContainer, mode: string) => void) | undefined;
  /** Names of the containers whose HAProxy does not respond. */
  readonly unresponsive = new Set<string>();
  /** `address:port` of servers whose check fails. */
  readonly down = new Set<string>();
  /** The addresses of host names; null if the lookup times out. */
  readonly hosts = new Map<string, string | null>();
  /** Whether the containers have the engine's name server, as on a network that a user has created. */
  hasNameServer = false;
  /** The modes of the script that have changed something, in order. */
  readonly changes: string[] = [];
  readonly #masters = new Map<string, FakeMaster>();
  readonly #engine: FakeEngine;

  constructor(engine: FakeEngine) {
    this.#engine = engine;
    const others = engine.onExec;
    engine.onExec = (container, options) =>
      options.command[0] === 'perl' ? this.#run(container, options) : (others?.(container, options) ?? {});
  }

  /** Returns the used slots that have an address, as `show servers state` would report them: `s1 10.0.0.1:80 1`. */
  servers(container: FakeContainer): string[] {
    return this.#resolveSlots(container).flatMap(({ isUsed, address, port, weight }, index) =>
      isUsed && address !== NO_ADDRESS ? [`s${index + 1} ${address}:${port} ${weight}`] : [],
    );
  }

  worker(container: FakeContainer): number {
    return this.#master(container).worker;
  }

  #resolveSlots(container: FakeContainer): FakeSlot[] {
    return this.#master(container).slots.map((slot) => {
      const { name } = slot;
      if (name === undefined) return slot;
      const [id = '', networkName] = name.split('.');
      const found = this.#findContainer(id);
      // Docker answers for a plain id with its address on the first shared network.
      const [first = ''] = [...container.networks.keys()].filter((shared) => found?.networks.has(shared)).sort();
      const network = found?.state === 'running' ? found.networks.get(networkName ?? first) : undefined;
      return { ...slot, address: network?.address ?? NO_ADDRESS };
    });
  }

  #findContainer(id: string): FakeContainer | undefined {
    try {
      return this.#engine.container(id);
    } catch {
      // The container has been removed.
      return undefined;
    }
  }

  #run(container: FakeContainer, { command, stdin }: ExecOptions): Partial<ExecResult> {
    const mode = command[3] ?? '';
    this.onMode?.(container, mode);
    const input = parseSections(Buffer.from(stdin ?? ''));
    if (mode === 'look' || mode === 'checks') return withStdout(this.#show(container));
    if (mode === 'hosts') return withStdout(this.#addresses(input.get('names') ?? ''));
    this.changes.push(mode);
    if (
      input.get('seen-configuration') !== read(container, CONFIGURATION_FILE) ||
      input.get('seen-memory') !== read(container, MEMORY_FILE)
    ) {
      return withStdout(formatSections({ stale: '' }));
    }
    return withStdout(this.#change(container, mode, input));
  }

  #change(container: FakeContainer, mode: string, input: ReadonlyMap<string, string>): string {
    const configuration = input.get('configuration') ?? '';
    const master = this.#master(container);
    if (mode === 'runtime') for (const line of (input.get('commands') ?? '').split('\n')) command(master, line);
    const checkError = this.onCheck(configuration);
    if (checkError !== undefined) return formatSections({ refused: `${checkError}\n` });
    if (mode === 'reload') {
      master.reloads += 1;
      if (!this.onReload(configuration)) {
        master.reloads += 1;
        master.worker += 1;
        return formatSections({ failed: 'a worker of the new generation failed' });
      }
      master.worker += 1;
      master.slots = slotsIn(configuration);
    }
    const certificate = input.get('certificate-file') ?? '';
    if (certificate !== '')
      container.files.put({ path: `${FOLDER}/${certificate}`, content: input.get('certificate') ?? '', ...OWNER });
    container.files.put({ path: CONFIGURATION_FILE, content: configuration, ...OWNER });
    container.files.put({ path: MEMORY_FILE, content: input.get('memory') ?? '', ...OWNER });
    return this.#show(container);
  }

  #show(container: FakeContainer): string {
    const files = {
      configuration: read(container, CONFIGURATION_FILE),
      memory: read(container, MEMORY_FILE),
      'resolv.conf': `nameserver ${this.hasNameServer ? '127.0.0.11' : '10.0.0.53'}\n`,
    };
    if (this.unresponsive.has(container.name)) return formatSections({ ...files, proc: '', state: '' });
    const { reloads, failed, worker } = this.#master(container);
    const slots = this.#resolveSlots(container);
    const proc = `#<PID> <type> <reloads> <uptime> <version>\n1 master ${reloads} [failed: ${failed}] 0d00h00m00s 2.6.12\n# workers\n${worker} worker 0 0d00h00m00s 2.6.12\n# programs\n\n`;
    const rows = slots.map(({ address, port, weight, isUsed, name = '-' }, index) => {
      const admin = (isUsed ? 4 : 5) + (address === NO_ADDRESS ? 32 : 0);
      const isUp = admin === 4 && !this.down.has(`${address}:${port}`);
      return `3 servers ${index + 1} s${index + 1} ${address} ${isUp ? 2 : 0} ${admin} ${weight} 1 0 1 0 1 6 0 0 0 ${name} ${port} - 0 0 - - 0`;
    });
    const state = `1\n# be_id be_name srv_id srv_name\n${rows.join('\n')}\n\n`;
    return formatSections({ ...files, proc, state, ...this.#failures(slots) });
  }

  /** Returns the statistics of the health checks, but only if all of them have failed. */
  #failures(slots: readonly FakeSlot[]): Readonly<Record<string, string>> {
    const used = slots.filter(({ isUsed }) => isUsed).map(({ address, port }) => `${address}:${port}`);
    if (!used.every((server) => this.down.has(server))) return {};
    const rows = used.map((server) => `servers,s1,${server},DOWN,L4CON,,Connection refused,"Layer4, refused",\n`);
    const names = '# pxname,svname,addr,status,check_status,check_code,last_chk,check_desc,';
    return { failures: `${names}\n${rows.join('')}\n` };
  }

  #addresses(names: string): string {
    return names
      .split('\n')
      .flatMap((name) => {
        const address = this.hosts.get(name);
        return address === null ? [] : [`${name}\t${address ?? ''}\n`];
      })
      .join('');
  }

  /** Returns the container's master. A restarted container gets a new one. */
  #master(container: FakeContainer): FakeMaster {
    const known = this.#masters.get(container.id);
    if (known?.startedAt === container.startedAt) return known;
    const slots = slotsIn(read(container, CONFIGURATION_FILE));
    const master: FakeMaster = { startedAt: container.startedAt, reloads: 0, failed: 0, worker: 10, slots };
    this.#masters.set(container.id, master);
    return master;
  }
}

const withStdout = (text: string): Partial<ExecResult> => ({ stdout: Buffer.from(text) });
const read = (container: FakeContainer, path: string): string => container.files.get(path)?.content?.toString() ?? '';

function slotsIn(configuration: string): FakeSlot[] {
  return configuration.split('\n').flatMap((line): FakeSlot[] => {
    const [, , address = '', port = '', weight = ''] = /^ +server (\S+) (.+):(\d+) weight (\d+)$/.exec(line) ?? [];
    const [, name, namedPort = '', namedWeight = ''] =
      /^ +server \S+ (\S+):(\d+) weight (\d+) init-addr /.exec(line) ?? [];
    if (name !== undefined) return [{ name, address: NO_ADDRESS, port: namedPort, weight: namedWeight, isUsed: true }];
    if (address !== '') return [{ address: address.replace(/^\[(.*)\]$/, '$1'), port, weight, isUsed: true }];
    const [, first, last] = /^ +server-template s (\d+)-(\d+) /.exec(line) ?? [];
    return first === undefined ? [] : Array.from({ length: Number(last) - Number(first) + 1 }, () => ({ ...FREE }));
  });
}

function command({ slots }: FakeMaster, line: string): void {
  const [, number, what = ''] = /^set server (?:guarded-)?servers\/s(\d+) (.+)$/.exec(line) ?? [];
  const slot = slots[Number(number) - 1];
  if (!slot) return;
  const [word = '', value = '', , port = ''] = what.split(' ');
  if (word === 'addr') Object.assign(slot, { address: value, port });
  if (word === 'fqdn') slot.name = value;
  if (word === 'weight') slot.weight = value;
  if (word === 'state') slot.isUsed = value === 'ready';
}
