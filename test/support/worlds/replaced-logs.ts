/** Servers that have kept their snapshots in new containers, with the logs of the earlier ones on unused volumes. */
import { Readable } from 'node:stream';
import { vi } from 'vitest';
import type { Engine } from '../../../src/engine/index.js';
import { examineVolumes } from '../../../src/operations/doctor/examine/examine-volumes.js';
import { createReport, type Facts, type Report, type ServerFacts } from '../../../src/operations/doctor/index.js';
import { mapAdvice } from '../../../src/operations/doctor/report.js';
import { readInventory } from '../../../src/zookeeper/files/inventory.js';
import { formatLog } from '../../../src/zookeeper/files/transaction-log.js';
import { FakeEngine, type FakeContainer } from '../../fakes/fake-engine.js';
import { START_MS, stepsOf } from '../data-files.js';
import { factsWith, HEALTHY, inside, RUNTIME, status } from '../doctor-facts.js';

const IMAGE = 'zookeeper';
const CONTAINER_LIFE_MS = 60_000;
/** The number of the containers that are running. The first containers have the number 0. */
export const CURRENT = 100;
const currentVolumeOf = (member: number): string => `current-logs-${member}`;

/** Returns when the containers with this number have started. */
export const startOf = (generation: number): number => START_MS + generation * CONTAINER_LIFE_MS;

/** Returns the name of an anonymous volume. */
export const volumeOf = (generation: number, member = 1): string =>
  `${String(generation).padStart(3, '0')}${member}`.padEnd(64, 'a');

const firstZxidOf = (epoch: number): bigint => (BigInt(epoch) << 32n) + 1n;
const logNameOf = (epoch: number): string => `log.${firstZxidOf(epoch).toString(16)}`;

/** Runs `work` with the clock at this time. */
export async function runAt(timeMs: number, work: () => unknown): Promise<void> {
  vi.setSystemTime(timeMs);
  try {
    await work();
  } finally {
    vi.useRealTimers();
  }
}

/** Its times are relative to `startOf(CURRENT)`. */
export interface RunningContainer {
  readonly createdMs?: number;
  readonly startedMs?: number;
  /** When a later container has taken over all its volumes. */
  readonly recreatedMs?: number;
  /** When the engine says that the volumes were created. */
  readonly volumesMs?: number;
  readonly firstLogged?: { readonly zxid: bigint; readonly atMs: number };
  /** The zxids of its snapshots. */
  readonly snapshots?: readonly bigint[];
}

export class ReplacedLogsWorld {
  readonly engine = new FakeEngine();
  /** The generation of each volume that has a data folder. */
  readonly #generations = new Map<string, number>();
  /** The names of the files on each volume. */
  readonly #fileNames = new Map<string, readonly string[]>();
  members = 1;
  /** By default, all were created and started at once, and their files cannot be read. */
  containers: readonly RunningContainer[] = [];

  constructor() {
    this.engine.addImage(IMAGE);
    this.engine.onExec = (container) => this.listFolders(container);
  }

  /** Returns the output of the script that lists the data folders of the mounted volumes. */
  listFolders({ spec }: FakeContainer): { stdout: Buffer } {
    const lines = (spec.mounts ?? []).flatMap(({ volume = '', target }) => {
      if (volume.startsWith('snapshots-')) return describeFolder(target, ['snapshot.0'], 0);
      const generation = this.#generations.get(volume);
      return generation === undefined ? [] : describeFolder(target, this.#fileNames.get(volume) ?? [], generation);
    });
    return { stdout: Buffer.from(lines.join('\n')) };
  }

  /** Leaves the log of one member on its volume. */
  leaveLog(generation: number, member = 1, epoch = 0): Promise<void> {
    return this.leaveFolder(generation, [logNameOf(epoch)], member);
  }

  /** Leaves a volume on which the search finds these files. */
  async leaveFolder(generation: number, names: readonly string[], server = 0): Promise<void> {
    await this.leaveVolume(volumeOf(generation, server), generation, names);
  }

  async leaveVolume(volume: string, generation: number, names: readonly string[]): Promise<void> {
    await runAt(startOf(generation), () => this.engine.createVolume(volume));
    this.#generations.set(volume, generation);
    this.#fileNames.set(volume, names);
  }

  /** Searches the volumes, and returns the doctor's report. */
  async askDoctor(more: Partial<Facts> = {}): Promise<Report<string>> {
    const ids = Array.from({ length: this.members }, (_, index) => index + 1);
    const running = await Promise.all(ids.map((id) => this.#createServer(id)));
    const queryEngine = <T>(query: (engine: Engine) => Promise<T>): Promise<T> => query(this.engine);
    const servers = await examineVolumes(running, (host) => ({ host, port: 2181 }), { queryEngine });
    return mapAdvice(createReport(factsWith({}, { servers, voters: this.members, ...more })), (fixes) =>
      fixes.map(String),
    );
  }

  async #createServer(id: number): Promise<ServerFacts> {
    const name = `zoo${id}`;
    const volumes = { '/data': `snapshots-${id}`, '/datalog': currentVolumeOf(id) };
    const mounts = Object.entries(volumes).map(([target, volume]) => ({ volume, target }));
    const running = this.containers[id - 1] ?? {};
    const { createdMs = 0, startedMs = createdMs, recreatedMs = createdMs, volumesMs = createdMs } = running;
    if (!(await this.engine.findContainer(name)))
      await runAt(startOf(CURRENT) + volumesMs, () => this.engine.createContainer({ name, image: IMAGE, mounts }));
    const logsSince = Math.floor((startOf(CURRENT) + startedMs) / 1000);
    const times = { createdAtMs: startOf(CURRENT) + recreatedMs, startedAtMs: 0, finishedAtMs: 0 };
    const container = { image: IMAGE, ...times, isRestarting: false, healthCheckOutput: '', volumes };
    const folderTimes = { 'changed /data': startOf(0) / 1000, 'changed /datalog': logsSince };
    const role = id === 1 ? 'leader' : 'follower';
    return {
      ...HEALTHY,
      name,
      ...status({ mode: this.members === 1 ? 'standalone' : role }),
      ...inside({ dataLogDir: '/datalog', ...folderTimes }),
      disks: HEALTHY.disks?.map((disk) => ({ ...disk, mountPoint: '/datalog' })),
      runtime: { ...RUNTIME, name, anonymousVolumes: ['/datalog'], container },
      files: await readFiles(name, running),
    };
  }
}

async function readFiles(
  name: string,
  { firstLogged, snapshots = [0n] }: RunningContainer,
): Promise<ServerFacts['files']> {
  if (!firstLogged) return undefined;
  const { zxid, atMs } = firstLogged;
  const log = formatLog([{ ...stepsOf(1n).open(), zxid, timeMs: startOf(CURRENT) + atMs }]);
  const logName = `log.${zxid.toString(16)}`;
  const inventory = await readInventory(Readable.from([{ name: logName, content: Readable.from([log]) }]));
  const folders = new Map([
    ['/data/version-2', new Map(snapshots.map((zxid) => [`snapshot.${zxid.toString(16)}`, 1]))],
    ['/datalog/version-2', new Map([[logName, log.length]])],
  ]);
  const location = { folders, read: () => Readable.from([log]) };
  return { copy: { name, inventory, settings: new Map(), members: new Map(), dataFolders: ['/data'], location } };
}

function describeFolder(folder: string, names: readonly string[], generation: number): string[] {
  const seconds = startOf(generation) / 1000;
  const files = names.map((name) => `${seconds + 30} ${folder}/version-2/${name}`);
  return [`${seconds} ${folder}`, `${seconds} ${folder}/version-2`, ...files];
}
