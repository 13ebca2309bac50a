/** The uploads and imports of the web UI, on an in-memory ZooKeeper. */
// @module-tag long
import { randomUUID } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import type { Suggestion } from '../../../src/runtime/text/suggestion.js';
import type { AppliedChange, Preview } from '../../../src/ui/changes/plan.js';
import type { UiContext } from '../../../src/ui/context.js';
import { MAX_FILE_BYTES } from '../../../src/ui/files.js';
import { withSecretFilter } from '../../../src/ui/secret-filter.js';
import { handleChange } from '../../../src/ui/write.js';
import { exportTree } from '../../../src/znodes/index.js';
import { digestId, formatAclEntry, OPEN_ACL, parseAcl } from '../../../src/zookeeper/index.js';
import { KAFKA_ZNODES, partitionState } from '../../support/application-znodes.js';
import { createConfigurationWorld } from '../../support/worlds/configuration-world.js';

const CLOSED = parseAcl(`digest:${digestId('ops:password')}:cdrwa`);

let world: Awaited<ReturnType<typeof createConfigurationWorld>>;
let context: UiContext;

function createContext(overrides: Partial<UiContext> = {}): UiContext {
  return withSecretFilter({
    name: 'prod',
    mayWrite: true,
    connect: async () => ({ session: await world.open(), connection: {} }),
    stopSignal: new AbortController().signal,
    report() {},
    renderSuggestions: (suggestions: readonly Suggestion[]) => suggestions.map(String),
    ...overrides,
  } as UiContext);
}

beforeEach(async () => {
  world = await createConfigurationWorld({ auth: [{ scheme: 'digest', credential: 'ops:password' }] });
  context = createContext();
  for (const path of ['/app', '/app/a', '/app/b']) world.server.put(path, { data: `data of ${path}` });
});

async function preview(kind: 'upload' | 'import', path: string, content: Buffer, fileSize = content.length) {
  const id = randomUUID();
  const request = { kind, path, id, fileName: 'my file', fileSize, fileContent: content };
  return { ...((await handleChange('preview', request, context)) as Preview), id };
}
const apply = ({ id }: { id: string }) => handleChange('apply', { id }, context) as Promise<AppliedChange>;
const pathsBelow = (root: string): string[] => world.server.tree.paths.filter((path) => path.startsWith(root)).sort();
const read = async (path: string): Promise<string> => String((await world.session.get(path)).data);

async function exportOf(root: string): Promise<Buffer> {
  const parts: string[] = [];
  await exportTree(world.session, root, (text) => void parts.push(text)).catch(() => undefined);
  return Buffer.from(parts.join(''));
}

function addKafka(): void {
  for (const [path, data] of Object.entries(KAFKA_ZNODES)) world.server.put(path, { data });
}

describe.each(['upload', 'import'] as const)('an %s', (kind) => {
  it('requires --write', async () => {
    context = createContext({ mayWrite: false });
    await expect(preview(kind, '/app/a', await exportOf('/app'))).rejects.toMatchObject({ code: 'denied' });
  });

  it('requires the name of a protected remote', async () => {
    context = createContext({ isProtected: true });
    const shown = await preview(kind, '/app/a', await exportOf('/app'));
    await expect(apply(shown)).rejects.toMatchObject({ code: 'refused' });
  });

  it('rejects a file above the limit by its size, and names a command only if that has no such limit', async () => {
    const error = await preview(kind, '/app/a', Buffer.alloc(0), MAX_FILE_BYTES + 1).catch((cause: unknown) => cause);
    expect(error).toMatchObject({ message: 'The file is larger than the limit of 64 MB' });
    expect(JSON.stringify(error).includes('zkd znode')).toBe(kind === 'import');
  });

  it('rejects a file that has arrived only in part', async () => {
    await expect(preview(kind, '/app/a', Buffer.from('part'), 5)).rejects.toThrow('has not arrived completely');
  });
});

describe('an upload', () => {
  it('shows both sizes, and does not compress the file like the old data', async () => {
    const old = gzipSync('old');
    await world.session.set('/app/a', old);
    const shown = await preview('upload', '/app/a', Buffer.from('plain'));
    expect(shown.summary).toBe(`Replace the znode's ${old.length} bytes with the file's 5 bytes`);
    expect(shown.command).toBe("zkd znode set /app/a --file 'my file' --version 1");
    expect(await apply(shown)).toMatchObject({ summary: 'Uploaded 5 bytes' });
    expect(await read('/app/a')).toBe('plain');
  });

  it.each([
    ['written', () => world.session.set('/app/a', Buffer.from('theirs'))],
    ['given another ACL', () => world.session.setAcl('/app/a', parseAcl('world:anyone:rw'))],
    ['created again', () => world.session.delete('/app/a').then(() => world.server.put('/app/a', { data: 'new' }))],
  ])('leaves a znode alone that was %s since the preview', async (_, change) => {
    const shown = await preview('upload', '/app/a', Buffer.from('mine'));
    await change();
    expect(await apply(shown)).toMatchObject({ problem: { code: 'conflict' } });
    expect(await read('/app/a')).not.toBe('mine');
  });

  it('writes no secret if its parent was opened since the preview', async () => {
    await world.session.setAcl('/app', CLOSED);
    const shown = await preview('upload', '/app/a', Buffer.from('secret'));
    await world.session.setAcl('/app', OPEN_ACL);
    expect(await apply(shown)).toMatchObject({ problem: { code: 'refused' } });
    expect(await read('/app/a')).toBe('data of /app/a');
  });

  it("warns before it sets back Kafka's metadata", async () => {
    addKafka();
    const shown = await preview('upload', '/brokers/topics/orders/partitions/0/state', Buffer.from(partitionState(1)));
    expect(shown.warnings.join()).toMatch(/may set back Kafka's metadata/);
  });
});

describe('an import', () => {
  it.each([
    ['plain', (file: Buffer) => file],
    ['gzipped', gzipSync],
  ])('shows the plan of a %s file before it creates the tree and its parents', async (_, pack) => {
    const shown = await preview('import', '/new/copy', pack(await exportOf('/app')));
    expect(shown).toMatchObject({ count: 4, warnings: [], command: "zkd znode import 'my file' /new/copy" });
    expect(pathsBelow('/new')).toEqual([]);
    expect(await apply(shown)).toMatchObject({ summary: 'Imported to /new/copy: 4 znodes' });
    expect(await read('/new/copy/b')).toBe('data of /app/b');
  });

  it('creates only what was missing at the preview, and says that the others stay', async () => {
    const file = await exportOf('/app');
    await world.session.set('/app', Buffer.from('newer'));
    await world.session.delete('/app/a');
    const shown = await preview('import', '/app', file);
    expect(shown).toMatchObject({ count: 1, lines: [{ sign: '+', text: '/app/a' }] });
    expect(shown.warnings.join()).toContain('2 znodes of the file exist already');
    await world.session.delete('/app/b');
    await apply(shown);
    expect(pathsBelow('/app')).toEqual(['/app', '/app/a']);
    expect(await read('/app')).toBe('newer');
  });

  it('skips a znode that another client has created since the preview', async () => {
    const shown = await preview('import', '/copy', await exportOf('/app'));
    world.server.put('/copy', { data: 'theirs' });
    expect(await apply(shown)).toMatchObject({ problem: { code: 'partial' } });
    expect(await read('/copy')).toBe('theirs');
  });

  it('does not replace an empty znode', async () => {
    await world.session.setAcl('/app/a', CLOSED);
    world.server.put('/empty', { data: '' });
    const shown = await preview('import', '/empty', await exportOf('/app/a'));
    expect(shown).toMatchObject({ count: 0, warnings: [expect.stringContaining('will not be changed')] });
  });

  it('keeps the ACLs of the file, with their hashes', async () => {
    await world.session.setAcl('/app/a', CLOSED);
    await apply(await preview('import', '/copy', await exportOf('/app')));
    expect((await world.session.getAcl('/copy/a')).acl.map(formatAclEntry)).toEqual(CLOSED.map(formatAclEntry));
  });

  it.each([
    ['lacks its last line', (file: Buffer) => file.subarray(0, file.lastIndexOf('{"end"')), /truncated/],
    ['has an invalid record', (file: Buffer) => Buffer.from(String(file).replace('"/b"', '"b"')), /Line 4/],
    ['is truncated gzip', (file: Buffer) => gzipSync(file).subarray(0, -4), /compressed export is truncated/],
    ['is gzipped twice', (file: Buffer) => gzipSync(gzipSync(file)), /not valid UTF-8/],
    ['is empty', () => Buffer.alloc(0), /empty/],
  ])('changes nothing if the file %s', async (_, damage, cause) => {
    await expect(preview('import', '/copy', damage(await exportOf('/app')))).rejects.toThrow(cause);
    expect(pathsBelow('/copy')).toEqual([]);
  });

  it('rejects an export that lacks the data of a znode', async () => {
    await world.session.setAcl('/app/b', parseAcl(`digest:${digestId('other:password')}:cdrwa`));
    await expect(preview('import', '/copy', await exportOf('/app'))).rejects.toThrow(/"\/copy\/b" cannot be written/);
  });

  it('rejects a file with a znode that is larger than the servers accept', async () => {
    const file = String(await exportOf('/app')).replace('data of /app/b', 'x'.repeat(2_000_000));
    await expect(preview('import', '/copy', Buffer.from(file))).rejects.toThrow(
      /"\/copy\/b".*exceeds the servers' limit/,
    );
  });

  it('suggests the complete command if only a flag allows it', async () => {
    await world.session.setAcl('/app', CLOSED);
    const masked = String(await exportOf('/app/a')).replaceAll(digestId('ops:password'), 'ops:x');
    for (const path of ['/app/a', '/app/b', '/app']) await world.session.delete(path);
    const error: unknown = await preview('import', '/app/a', Buffer.from(masked)).catch((thrown: unknown) => thrown);
    const suggestions = error instanceof ZkdError ? error.suggestions.map(String) : [];
    expect(suggestions.at(-1)).toBe("zkd znode import 'my file' /app/a --ignore-acl");
  });

  it('keeps the sequence counter of a new parent', async () => {
    world.server.put('/app/item-0000000004');
    const shown = await preview('import', '/copy', await exportOf('/app'));
    expect(shown.warnings).toEqual([]);
    await apply(shown);
    const next = await world.session.create('/copy/item-', Buffer.alloc(0), { mode: 'persistent-sequential' });
    expect(next).toBe('/copy/item-0000000005');
  });

  it('warns if the sequence counter of an existing parent stays too low', async () => {
    world.server.put('/app/item-0000000009');
    world.server.put('/copy');
    const { warnings } = await preview('import', '/copy', await exportOf('/app'));
    expect(warnings).toContainEqual(expect.stringMatching(/already used below "\/copy".*below with --keep-counters/));
  });

  it.each([
    { child: 'item-0000000002', code: 'partial', isWarned: true },
    { child: 'item', code: undefined, isWarned: false },
  ])('with a low counter at the existing parent of $child has the problem $code', async ({ child, code, isWarned }) => {
    for (const path of [`/app/${child}`, '/app/gone', '/copy']) world.server.put(path);
    await world.session.delete('/app/gone');
    const shown = await preview('import', '/copy', await exportOf('/app'));
    expect(shown.warnings.join().includes('already used below "/copy"')).toBe(isWarned);
    const { problem, summary } = await apply(shown);
    expect(problem?.code).toBe(code);
    expect(summary ?? problem?.message).toContain('Imported to /copy: 3 znodes');
  });

  it('succeeds if the counter of an existing parent was raised after the preview', async () => {
    for (const path of ['/app/item-0000000002', '/app/gone', '/copy']) world.server.put(path);
    await world.session.delete('/app/gone');
    const shown = await preview('import', '/copy', await exportOf('/app'));
    world.server.put('/copy/other');
    expect(await apply(shown)).toMatchObject({ problem: null, warnings: [] });
  });

  it.each([
    { target: '/copy/a', source: '/app/a', suggestsCommand: false },
    { target: '/copy', source: '/app', suggestsCommand: true },
  ])('to $target suggests the command only if it can create a znode', async ({ target, source, suggestsCommand }) => {
    for (const path of ['/app/a/child', '/copy']) world.server.put(path);
    await world.session.create('/copy/a', Buffer.alloc(0), { mode: 'ephemeral' });
    const error: unknown = await preview('import', target, await exportOf(source)).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: 'refused', message: expect.stringContaining('is ephemeral') as string });
    expect(String((error as ZkdError).suggestions).includes('zkd znode import')).toBe(suggestsCommand);
  });

  it('does not reveal whether the file has the same data as a hidden znode', async () => {
    await world.session.setAcl('/app', CLOSED);
    const file = await exportOf('/app/a');
    const ifSame = await preview('import', '/app/a', file);
    await world.session.set('/app/a', Buffer.from('other'));
    expect(await preview('import', '/app/a', file)).toEqual({ ...ifSame, id: expect.any(String) as string });
  });

  it('warns if the children of the exported root go into another znode that exists', async () => {
    const file = await exportOf('/app');
    expect((await preview('import', '/', file)).warnings.join()).toContain('children of "/app" directly in "/"');
  });

  it('says so if another client has imported the same file since the preview', async () => {
    const file = await exportOf('/app');
    const first = await preview('import', '/copy', file);
    const second = await preview('import', '/copy', file);
    await apply(first);
    expect((await apply(second)).warnings.join()).toContain('Another client has created 3 znodes');
  });

  it('names the znodes that an interruption leaves with temporary ACLs, also in the terminal and after a retry', async () => {
    for (let index = 0; index < 300; index += 1) world.server.put(`/app/a/${index}`, { data: 'x'.repeat(10_000) });
    await world.session.setAcl('/app/a', parseAcl('world:anyone:r'));
    const file = await exportOf('/app/a');
    const stop = new AbortController();
    const reports: string[] = [];
    context = createContext({ stopSignal: stop.signal, report: (text) => void reports.push(text) });
    const shown = await preview('import', '/copy', file);
    world.server.onRequest = () => {
      if (pathsBelow('/copy').length > 1) stop.abort(new Error('Interrupted'));
    };
    expect((await apply(shown)).warnings.join()).toContain('may still have temporary ACL entries: /copy');
    expect(reports.join('\n')).toMatch(/temporary ACL entries[^]*zkd znode import/);
    context = createContext();
    await world.session.delete('/copy/0');
    expect((await apply(await preview('import', '/copy', file))).warnings.join()).toContain('looks unfinished');
  });

  it('counts the size after unpacking', async () => {
    const megabyte = gzipSync(Buffer.alloc(2 ** 20, '\n'));
    const file = Buffer.concat([gzipSync(await exportOf('/app')), ...Array.from({ length: 64 }, () => megabyte)]);
    await expect(preview('import', '/copy', file)).rejects.toThrow('The unpacked file is larger');
  });

  it('rejects data that only a parent protects in the file, if that parent is open at the target', async () => {
    await world.session.setAcl('/app', CLOSED);
    world.server.put('/copy', { data: 'open' });
    await expect(preview('import', '/copy', await exportOf('/app'))).rejects.toThrow(
      /everyone: .* parent is open in the target/,
    );
  });

  it('warns before it brings back the metadata of a Kafka topic', async () => {
    addKafka();
    const file = await exportOf('/brokers/topics/orders');
    for (const path of pathsBelow('/brokers/topics/orders').reverse()) await world.session.delete(path);
    const shown = await preview('import', '/brokers/topics/orders', file);
    expect(shown.warnings.join()).toMatch(/Kafka's metadata of .*"orders"/);
  });
});
