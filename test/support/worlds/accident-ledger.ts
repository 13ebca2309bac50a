/** Random writes of two sessions to a logged tree, with a ledger that says which of them are the accident. */
import * as fc from 'fast-check';
import { isWithin } from '../../../src/znodes/index.js';
import { formatAclEntry, formatHex, parentPath, parseAcl } from '../../../src/zookeeper/index.js';
import { admin, app, type LoggedTree } from './logged-tree.js';

export interface NodeState {
  readonly data: string;
  readonly acl: string;
}

export interface Entry {
  readonly type: 'create' | 'update' | 'delete';
  readonly path: string;
  /** What it has written. No value is written twice, except for the ACL of a new znode. */
  readonly fields: Partial<NodeState>;
  readonly earlier: NodeState | undefined;
  /** Whether the operator wrote it below `/app`, within the range. */
  readonly isAccident: boolean;
}

const OPEN = 'world:anyone:cdrwa';
const INITIAL_PATHS = ['/app/a/1', '/app/a/2', '/app/b/1', '/apple/1'];
const PATHS = [...INITIAL_PATHS, '/app/a', '/app/b/2', '/app/c', '/app/c/1'];

const STEP = fc.record({
  isByOperator: fc.boolean(),
  action: fc.constantFrom('put', 'put', 'delete', 'delete', 'acl'),
  path: fc.constantFrom(...PATHS),
  // Without --until, each of these pauses could end a change or a deletion.
  pause: fc.constantFrom(0, 0, 0, 5000, 900_000, 'election' as const),
});
export const ACCIDENTS = fc.record({
  before: fc.array(STEP, { maxLength: 4 }),
  during: fc.array(STEP, { minLength: 1, maxLength: 16, size: 'max' }),
  after: fc.array(STEP, { maxLength: 4 }),
});

type ValueOf<Generator> = Generator extends fc.Arbitrary<infer Value> ? Value : never;
type Client = typeof app;

export class AccidentLedger {
  readonly entries: Entry[] = [];
  readonly #states = new Map<string, NodeState>();
  #isInRange = false;

  constructor(readonly tree: LoggedTree) {
    for (const path of INITIAL_PATHS) this.#put(path, app);
  }

  /** Makes the writes, and returns the flags for the range. `deletes` says what the sessions may delete. */
  async play({ before, during, after }: ValueOf<typeof ACCIDENTS>, deletes: 'leaves' | 'trees'): Promise<string> {
    const { tree } = this;
    for (const step of before) await this.#take(step, deletes);
    const first = formatHex(tree.zxid);
    this.#isInRange = true;
    // The first transaction selects the session.
    if (deletes === 'trees' && tree.has('/app/b/1')) this.#delete('/app/b/1', admin);
    else this.#put('/app/b/1', admin);
    for (const step of during) await this.#take(step, deletes);
    this.#isInRange = false;
    const range = `--before ${first} --until ${tree.lastZxid}`;
    for (const step of after) await this.#take(step, deletes);
    return range;
  }

  /** Reads the znodes that the sessions write from the servers. */
  async readTree(): Promise<Map<string, NodeState>> {
    const { tree } = this;
    const states = new Map<string, NodeState>();
    for (const path of [...tree.pathsIn('/app').slice(1), ...tree.pathsIn('/apple')]) {
      const acl = await tree.readAcl(path);
      states.set(path, { data: tree.znodes.text(path) ?? '', acl: acl.map(formatAclEntry).join() });
    }
    return states;
  }

  async #take({ isByOperator, action, path, pause }: ValueOf<typeof STEP>, deletes: string): Promise<void> {
    const client = isByOperator ? admin : app;
    const mayDelete = deletes === 'trees' || /\d$/.test(path);
    const willWrite = action === 'put' || (this.tree.has(path) && (action === 'acl' || mayDelete));
    if (!willWrite) return;
    if (pause === 'election') this.tree.elect();
    else this.tree.timeMs += pause;
    if (action === 'put') this.#put(path, client);
    else if (action === 'acl') await this.#setAcl(path, client);
    else for (const descendant of this.tree.pathsIn(path).reverse()) this.#delete(descendant, client);
  }

  #put(path: string, client: Client): void {
    const parent = parentPath(path) ?? '/';
    if (!this.tree.has(parent)) this.#put(parent, client);
    const data = `value ${this.entries.length}`;
    if (this.tree.has(path)) this.#record('update', path, { data }, client);
    else this.#record('create', path, { data, acl: OPEN }, client);
    this.tree.put(path, data, client);
  }

  async #setAcl(path: string, client: Client): Promise<void> {
    const acl = `${OPEN},ip:10.0.0.${this.entries.length}:r`;
    this.#record('update', path, { acl }, client);
    await this.tree.setAcl(path, parseAcl(acl), client);
  }

  #delete(path: string, client: Client): void {
    this.#record('delete', path, {}, client);
    this.tree.remove(path, client);
  }

  #record(type: Entry['type'], path: string, fields: Entry['fields'], client: Client): void {
    const earlier = this.#states.get(path);
    const isAccident = this.#isInRange && client === admin && isWithin('/app', path);
    this.entries.push({ type, path, fields, earlier, isAccident });
    if (type === 'delete') this.#states.delete(path);
    else this.#states.set(path, { ...earlier, ...fields } as NodeState);
  }
}
