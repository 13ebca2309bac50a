/** Checks `history`, `znode restore` and `restore --replace` against the writes that real servers have acknowledged. */
import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { run, succeed } from '../scenario.js';
import { zkd } from '../zkd.js';
import type { RoundAudit } from './drill.js';

export interface AuditEnvironment {
  readonly name: string;
  readonly acknowledged: Set<string>;
  /** Runs `work` in a session with any member. */
  inSession<T>(work: (session: ZooKeeperSession) => Promise<T>): Promise<T>;
  readonly znodesIn: (backup: string) => Promise<string[]>;
  readonly fileOf: (name: string) => string;
}

const JOBS = 20;
const WRITE = /^w\d+x$/;

/** Audits one round. It starts and ends while the ensemble is healthy. */
export class Audit implements RoundAudit {
  #since = '';
  #earlier = new Set<string>();
  #jobs: string[] = [];
  #isDeleted = false;

  constructor(
    readonly environment: AuditEnvironment,
    readonly tree: string,
    readonly replaces: boolean,
  ) {}

  async start(): Promise<void> {
    await this.environment.inSession(async (session) => {
      await session.create(this.tree, Buffer.from('jobs'));
      this.#since = (await session.get(this.tree)).stat.czxid;
      for (let count = 0; count <= JOBS; count += 1)
        this.#jobs.push(
          await session.create(`${this.tree}/job-`, Buffer.from(`${count}`), { mode: 'persistent-sequential' }),
        );
    });
    // A separate session deletes this job, so that only the sequence counter shows that it existed.
    await this.environment.inSession((session) => session.delete(this.#jobs.pop() ?? ''));
    await this.environment.inSession((session) => session.set(this.tree, Buffer.from('kept')));
    // Writes that were in flight when the round began may be older than its first zxid.
    await sleep(1000);
    this.#earlier = new Set(this.environment.acknowledged);
  }

  /** Deletes the tree during the faults. If that does not succeed at once, the undo is not checked. */
  async deleteTree(): Promise<void> {
    const deleting = this.environment.inSession(async (session) => {
      for (const path of [...this.#jobs, this.tree]) await session.delete(path);
    });
    this.#isDeleted = await deleting.then(
      () => true,
      () => false,
    );
  }

  /**
   * Returns what was checked. `wasReset` means that a rescue or restore has left a gap, and may have dropped writes.
   */
  async end(wasReset: boolean): Promise<string[]> {
    const isComplete = await this.#checkHistory();
    const notes = [`history: ${isComplete ? 'complete' : 'reports a gap'}`];
    if (this.#isDeleted && isComplete && !wasReset) notes.push(await this.#checkUndo());
    if (this.replaces) notes.push(await this.#checkReplace());
    return notes;
  }

  #writes(): Promise<Set<string>> {
    return this.environment.inSession(async (session) => {
      await session.sync('/');
      return new Set((await session.children('/')).children.filter((name) => WRITE.test(name)));
    });
  }

  async #checkHistory(): Promise<boolean> {
    const { name, acknowledged } = this.environment;
    const recent = [...acknowledged].filter((znode) => !this.#earlier.has(znode));
    const flags = ['--recursive', '--since', this.#since, '--cluster', name, '--json'];
    const { exitCode, stdout, stderr } = await zkd(['znode', 'history', '/', ...flags]);
    expect([0, 9], stderr).toContain(exitCode);
    const entries = stdout.split('\n').flatMap((line) => (line ? [JSON.parse(line) as { path: string }] : []));
    const listed = entries.map(({ path }) => path.slice(1)).filter((znode) => WRITE.test(znode));
    expect(listed.length, 'history lists a write twice').toBe(new Set(listed).size);
    // A restore in between, or logs that start too late, are warnings.
    if (exitCode === 9 || stderr.includes('Warning')) return false;
    const existing = await this.#writes();
    expect(
      listed.filter((znode) => !existing.has(znode)).slice(0, 5),
      'writes in the history that never took effect',
    ).toEqual([]);
    expect(recent.filter((znode) => !listed.includes(znode)).slice(0, 5), 'writes missing from the history').toEqual(
      [],
    );
    return true;
  }

  async #checkUndo(): Promise<string> {
    const { stderr } = await zkd([
      'znode',
      'history',
      this.tree,
      '--recursive',
      '--since',
      this.#since,
      '--cluster',
      this.environment.name,
    ]);
    const [, suggested = ''] = /^next: zkd (znode restore .*)$/m.exec(stderr) ?? [];
    expect(suggested, stderr).not.toBe('');
    const restored = await run([...suggested.split(' '), '--yes']);
    if (restored.exitCode === 12) return `undo: refused, ${JSON.stringify(restored.document)}`;
    expect(restored.exitCode, restored.stderr).toBe(0);
    await this.environment.inSession(async (session) => {
      await session.sync(this.tree);
      const values = await Promise.all([this.tree, ...this.#jobs].map((path) => session.get(path)));
      expect(values.map(({ data }) => data.toString())).toEqual(['kept', ...this.#jobs.keys()].map(String));
      const next = await session.create(`${this.tree}/job-`, Buffer.alloc(0), { mode: 'persistent-sequential' });
      expect(Number(next.slice(-10)), 'the next sequence number').toBeGreaterThan(JOBS);
    });
    return 'undo: complete';
  }

  /** Replaces the data under the writers, and undoes that. Each write has to be in the ensemble or the last file. */
  async #checkReplace(): Promise<string> {
    const { name, acknowledged, fileOf, znodesIn } = this.environment;
    const replaceWith = async (file: string): Promise<string> => {
      const { saved } = await succeed<{ saved: string }>(['cluster', 'restore', file, name, '--replace']);
      await rm(file);
      return saved;
    };
    const old = fileOf('replace.tar.gz');
    await succeed(['cluster', 'backup', old, '--cluster', name, '--no-verify']);
    const last = await replaceWith(await replaceWith(old));
    const saved = new Set(await znodesIn(last));
    await rm(last);
    const earlier = [...acknowledged];
    const existing = await this.#writes();
    const gone = earlier.filter((znode) => !existing.has(znode));
    expect(gone.filter((znode) => !saved.has(znode)).slice(0, 5), 'writes that are in no file and no ensemble').toEqual(
      [],
    );
    for (const znode of gone) acknowledged.delete(znode);
    return `replace and undo: ${gone.length} writes between them are in the last file`;
  }
}
