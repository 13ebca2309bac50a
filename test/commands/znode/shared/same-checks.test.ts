/**
 * Sends the same changes through the command line, the shell and the web UI. All three must report the same problems.
 * Both refuse the same changes, and the web UI also rejects a few that the commands only warn about.
 */
import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../../src/errors.js';
import { exitNumber } from '../../../../src/exit-codes.js';
import { detectLanguage } from '../../../../src/runtime/text/languages.js';
import type { Suggestion } from '../../../../src/runtime/text/suggestion.js';
import type { ChangeRequest, AppliedChange, Preview } from '../../../../src/ui/changes/plan.js';
import type { UiContext } from '../../../../src/ui/context.js';
import { findProblem } from '../../../../src/ui/page/editor/chunk/validate.js';
import { withSecretFilter } from '../../../../src/ui/secret-filter.js';
import { handleChange } from '../../../../src/ui/write.js';
import { temporaryAclOf } from '../../../../src/znodes/transfer/temporary-acl.js';
import { digestId, formatHex, parseAcl, type ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { SOLR_ZNODES } from '../../../support/application-znodes.js';
import { writeFolder } from '../../../support/data-files.js';
import { useFolder } from '../../../support/worlds/backup-world.js';
import { admin, CONFIRM, useLoggedTrees, type LoggedTree } from '../../../support/worlds/logged-tree.js';

const createTree = useLoggedTrees();
const inFolder = useFolder();
const CREDENTIAL = 'ops:password';
const ENV = { NO_COLOR: '1', ZKD_AUTH: `digest:${CREDENTIAL}` };
const OPEN = 'world:anyone:cdrwa';
const CLOSED = `digest:${digestId(CREDENTIAL)}:cdrwa`;
const OF_OTHER = `digest:${digestId('other:password')}:cdrwa`;

async function connect(tree: LoggedTree): Promise<ZooKeeperSession> {
  const session = await openFakeSession(tree.znodes);
  await session.authenticate('digest', CREDENTIAL);
  return session;
}

/** Returns the zxid of the change. */
async function setAcl(tree: LoggedTree, path: string, text: string): Promise<string> {
  const zxid = formatHex(tree.zxid);
  const acl = parseAcl(text);
  await (await connect(tree)).setAcl(path, acl);
  tree.log(admin.setAcl(path, acl));
  return zxid;
}

async function addEphemeral(tree: LoggedTree): Promise<void> {
  await (await connect(tree)).create('/app/lock', Buffer.alloc(0), { mode: 'ephemeral' });
}

function addSolr(tree: LoggedTree): void {
  for (const [path, data] of Object.entries(SOLR_ZNODES)) tree.put(path, data);
}

async function startSolr(tree: LoggedTree): Promise<void> {
  addSolr(tree);
  await tree.putEphemeral('/live_nodes/a_solr', '');
}

/** One change, as the arguments of a `znode` command and as a request of the web UI. */
interface Change {
  readonly id: string;
  readonly line: string;
  readonly request: ChangeRequest;
}

const remove = (path: string, flags = ' --recursive'): Change => ({
  id: 'rm',
  line: `${path}${flags}`,
  request: { kind: 'delete', path },
});
const copy = (path: string, to: string): Change => ({
  id: 'cp',
  line: `${path} ${to}`,
  request: { kind: 'copy', path, to },
});
const move = (path: string, to: string): Change => ({
  id: 'mv',
  line: `${path} ${to}`,
  request: { kind: 'move', path, to },
});
const replaceAcl = (path: string, acl: string, recursive = false): Change => ({
  id: 'acl:set',
  line: `${path} ${acl}${recursive ? ' --recursive' : ''}`,
  request: { kind: 'acl', path, acl, recursive },
});
const undelete = (path: string, zxid: string): Change => ({
  id: 'restore',
  line: `${path} --deleted --before ${zxid}`,
  request: { kind: 'restore', path, change: `${zxid}.0` },
});
const revert = (path: string, zxid: string): Change => ({
  id: 'restore',
  line: `${path} --changed --before ${zxid}`,
  request: { kind: 'revert', path, change: `${zxid}.0` },
});

interface Case {
  /** Prepares a tree that has /app/vault/key, and returns the change. */
  readonly prepare: (tree: LoggedTree) => Change | Promise<Change>;
  readonly problems: readonly RegExp[];
  /** The code with which the web UI rejects the change. */
  readonly uiRejects?: ZkdError['code'];
  /** The code with which the command fails. It succeeds otherwise. */
  readonly commandFails?: ZkdError['code'];
}

const after =
  (prepare: (tree: LoggedTree) => unknown, change: Change): Case['prepare'] =>
  async (tree) => {
    await prepare(tree);
    return change;
  };
const closeVault = (tree: LoggedTree) => setAcl(tree, '/app/vault', CLOSED);
const harmless = (prepare: Case['prepare']): Case => ({ prepare, problems: [] });
const warned = (prepare: Case['prepare'], ...problems: RegExp[]): Case => ({ prepare, problems });
const exposing = (prepare: Case['prepare']): Case => ({
  prepare,
  problems: [/secret data of "\/app\/vault.*readable by everyone/],
  uiRejects: 'refused',
  commandFails: 'refused',
});
const refused = (change: Change, problem: RegExp): Case => ({
  prepare: () => change,
  problems: [problem],
  uiRejects: 'refused',
  commandFails: 'refused',
});
const belowEphemeral = (change: Change): Case => ({
  prepare: after(addEphemeral, change),
  problems: [/cannot be created: "\/app\/lock" is ephemeral/],
  uiRejects: 'conflict',
  commandFails: 'conflict',
});

/** Closes the vault and overwrites its key. Returns the revert of that write. */
async function overwriteKeyInVault(tree: LoggedTree): Promise<Change> {
  await closeVault(tree);
  tree.put('/app/vault/key', 'public');
  return revert('/app/vault/key', tree.lastZxid);
}

const CASES: Readonly<Record<string, Case>> = {
  'a delete of a tree': harmless(() => remove('/app')),
  'a delete of the root': refused(remove('/'), /root of the tree/),
  'a delete of /zookeeper': refused(remove('/zookeeper'), /its own data/),
  'a delete of a tree with a lock': warned(after(addEphemeral, remove('/app')), /may lose a lock/),
  'a delete of a lock': warned(after(addEphemeral, remove('/app/lock', '')), /may lose a lock/),

  'a delete of a Solr collection': warned(after(addSolr, remove('/collections/shop')), /Solr's .* "shop"/),

  'a delete of a collection of a running Solr': {
    ...refused(remove('/collections/shop'), /Solr is running.* "shop"/),
    prepare: after(startSolr, remove('/collections/shop')),
  },

  'a copy of a closed tree': harmless(after(closeVault, copy('/app/vault', '/copy'))),
  'a copy below the same closed parent': harmless(after(closeVault, copy('/app/vault/key', '/app/vault/copy'))),
  'a copy out of a closed parent': exposing(after(closeVault, copy('/app/vault/key', '/copy'))),
  'a copy into itself': refused(copy('/app', '/app/copy'), /into itself/),
  'a copy of /zookeeper': refused(copy('/zookeeper', '/copy'), /its own data/),
  'a copy into /zookeeper': refused(copy('/app', '/zookeeper/copy'), /its own data/),
  'a copy to an existing znode': {
    prepare: after((tree) => tree.put('/copy', ''), copy('/app', '/copy')),
    problems: [/already exists/],
    uiRejects: 'conflict',
  },
  'a copy of a lock': {
    prepare: after(addEphemeral, copy('/app/lock', '/copy')),
    problems: [/is ephemeral/],
    uiRejects: 'refused',
  },
  'a copy below a lock': belowEphemeral(copy('/app/vault', '/app/lock/a/b')),
  'a copy of a queue': harmless((tree) => {
    for (const number of [0, 1]) tree.put(`/app/queue/n-000000000${number}`, '');
    tree.remove('/app/queue/n-0000000000');
    return copy('/app/queue', '/copy');
  }),

  'a move of a closed tree': harmless(after(closeVault, move('/app/vault', '/moved'))),
  'a move out of a closed parent': exposing(after(closeVault, move('/app/vault/key', '/moved'))),
  'a move of a Solr collection': warned(after(addSolr, move('/collections/shop', '/moved')), /Solr's .* "shop"/),
  'a move into /zookeeper': refused(move('/app', '/zookeeper/moved'), /its own data/),
  'a move below a lock': belowEphemeral(move('/app/vault', '/app/lock/a')),
  'a move of a tree with a lock': {
    ...refused(move('/app', '/moved'), /is ephemeral/),
    prepare: after(addEphemeral, move('/app', '/moved')),
  },

  ...Object.fromEntries(
    [false, true].flatMap((recursive): [string, Case][] => {
      const title = recursive ? 'a recursive ACL' : 'an ACL';
      const change = (acl: string): Change => replaceAcl('/app/vault', acl, recursive);
      const withoutAdmin = (tree: LoggedTree) => setAcl(tree, '/app/vault', `${OF_OTHER},world:anyone:r`);
      return [
        [`${title} that keeps the admin permission`, harmless(() => change('world:anyone:ra'))],
        [`${title} without an admin`, warned(() => change('world:anyone:r'), /nobody the admin permission/)],
        [`${title} for another user`, warned(() => change(OF_OTHER), /those who match digest:other:\.\.\.:/)],
        [`${title} that opens a secret`, warned(after(closeVault, change(OPEN)), /secret now will be readable/)],
        [
          `${title} that the user may not set`,
          {
            prepare: after(withoutAdmin, change(OPEN)),
            problems: [/requires the admin permission/],
            uiRejects: 'denied',
            commandFails: 'denied',
          },
        ],
      ];
    }),
  ),
  'a recursive ACL of the root': warned(() => replaceAcl('/', 'world:anyone:cdra', true), /"\/zookeeper" is skipped/),
  'a recursive ACL of /zookeeper': refused(replaceAcl('/zookeeper', OPEN, true), /its own data/),

  'an undelete below a parent that is still closed': harmless(async (tree) => {
    await closeVault(tree);
    return undelete('/app/vault/key', tree.remove('/app/vault/key'));
  }),
  'an undelete below a parent that was opened': exposing(async (tree) => {
    await closeVault(tree);
    const zxid = tree.remove('/app/vault/key');
    await setAcl(tree, '/app/vault', OPEN);
    return undelete('/app/vault/key', zxid);
  }),
  'an undelete of a tree whose closed root exists again, but is open': exposing(async (tree) => {
    await closeVault(tree);
    const zxid = tree.remove('/app/vault');
    tree.put('/app/vault', '');
    return undelete('/app/vault', zxid);
  }),
  'an undelete that resets a version': warned((tree) => {
    tree.put('/app/vault/key', 'second');
    return undelete('/app/vault', tree.remove('/app/vault'));
  }, /resets the version/),
  'an undelete below a read-only parent': {
    async prepare(tree) {
      const zxid = tree.remove('/app/vault/key');
      await setAcl(tree, '/app/vault', 'world:anyone:r');
      return undelete('/app/vault/key', zxid);
    },
    problems: [/will stay deleted/],
    commandFails: 'denied',
  },
  'an undelete below an unfinished parent that another client has written': {
    async prepare(tree) {
      const zxid = tree.remove('/app/vault/key');
      const session = await connect(tree);
      await session.setAcl('/app/vault', temporaryAclOf(parseAcl(OPEN), 'above'));
      await session.set('/app/vault', Buffer.from('other'));
      return undelete('/app/vault/key', zxid);
    },
    problems: [/The restore will be incomplete/],
    commandFails: 'partial',
  },
  'an undelete in /zookeeper': refused(undelete('/zookeeper/quota', '0x5'), /its own data/),

  'a revert to data that was secret': exposing(async (tree) => {
    await closeVault(tree);
    const zxid = formatHex(tree.zxid);
    tree.put('/app/vault/key', 'public');
    await setAcl(tree, '/app/vault', OPEN);
    return revert('/app/vault/key', zxid);
  }),
  'a revert to an open ACL': exposing(async (tree) => revert('/app/vault', await closeVault(tree))),
  'a revert to an open ACL below a closed parent': exposing(async (tree) => {
    await closeVault(tree);
    tree.timeMs += 3_600_000;
    return revert('/app/vault/key', await setAcl(tree, '/app/vault/key', CLOSED));
  }),
  'a revert to data that had its own closed ACL, below a closed parent': exposing(async (tree) => {
    await setAcl(tree, '/app/vault/key', CLOSED);
    const change = await overwriteKeyInVault(tree);
    await setAcl(tree, '/app/vault/key', OPEN);
    return change;
  }),
  'a revert of a znode that is still closed, below a closed parent': harmless(async (tree) => {
    await setAcl(tree, '/app/vault/key', CLOSED);
    return overwriteKeyInVault(tree);
  }),
  'a revert of an open znode below a closed parent': harmless(overwriteKeyInVault),
  'a revert to the ACL of one user': warned(async (tree) => {
    await closeVault(tree);
    tree.timeMs += 3_600_000;
    return revert('/app/vault', await setAcl(tree, '/app/vault', OPEN));
  }, /those who match digest:ops/),
  'a revert in /zookeeper': refused(revert('/zookeeper/config', '0x5'), /its own data/),
};

async function setUp({ prepare }: Case) {
  const tree = createTree('/app/vault/key');
  const change = await prepare(tree);
  const folder = await writeFolder(inFolder(randomUUID()), tree.files);
  const line = change.id === 'restore' ? `${change.line} --from-dir ${folder}` : change.line;
  return { tree, folder, ...change, line };
}

function createUi(tree: LoggedTree, folder = ''): UiContext {
  const connection = { open: () => connect(tree) };
  return withSecretFilter({
    mayWrite: true,
    report() {},
    connect: async () => ({ session: await connect(tree), connection }),
    findDataOrigin: async () => ({ places: [{ kind: 'dir', name: folder }] }),
    stopSignal: new AbortController().signal,
    renderSuggestions: (commands: readonly Suggestion[]) => commands.map(String),
  } as unknown as UiContext);
}

/** Returns the first line of each warning of the preview, or of the error that rejects it. */
async function previewInUi(testCase: Case): Promise<{ problems: string[]; code?: string }> {
  const { tree, folder, request } = await setUp(testCase);
  const ui = createUi(tree, folder);
  const id = randomUUID();
  try {
    const { warnings } = (await handleChange('preview', { ...request, id }, ui)) as Preview;
    await handleChange('discard', { id }, ui);
    return { problems: warnings.map((text) => text.replace(/\n.*/s, '')) };
  } catch (error) {
    if (!(error instanceof ZkdError)) throw error;
    return { problems: [error.message], code: error.code };
  }
}

const listWarnings = (stderr: string): string[] =>
  Array.from(stderr.matchAll(/^Warning: (.*)/gm), ([, text = '']) => text);

describe.each(Object.entries(CASES))('%s', (_title, testCase) => {
  const { problems, uiRejects, commandFails } = testCase;
  const expectedExit = commandFails ? exitNumber(commandFails) : 0;

  it('has the same problems in the web UI and, before any question, in the command', async () => {
    const inUi = await previewInUi(testCase);
    expect(inUi).toEqual({ problems: problems.map((one): unknown => expect.stringMatching(one)), code: uiRejects });

    const { tree, id, line } = await setUp(testCase);
    let printed = '';
    let beforeQuestion: string | undefined;
    const { exitCode, stderr } = await tree.world.run(id, line.split(' '), {
      ...CONFIRM,
      env: ENV,
      onOutput: (soFar) => void (printed = soFar.stderr),
      async answer() {
        await Promise.resolve();
        beforeQuestion ??= printed;
        return true;
      },
    });
    expect(exitCode, stderr).toBe(expectedExit);
    for (const problem of inUi.problems) expect(beforeQuestion ?? stderr).toContain(problem);
    // A rejection of the web UI hides its warnings.
    if (!uiRejects) expect(listWarnings(stderr).sort()).toEqual(inUi.problems.sort());
  });

  it('has them in the shell', async () => {
    const { tree, id, line } = await setUp(testCase);
    const input = `${id.replace(':', ' ')} ${line}\n`;
    const { exitCode, stderr } = await tree.world.run('shell', ['--yes'], { env: ENV, input });
    expect(exitCode, stderr).toBe(expectedExit);
    for (const problem of problems) expect(stderr).toMatch(problem);
  });
});

describe('the web UI', () => {
  it('creates a znode with the ACL of its parent', async () => {
    const tree = createTree('/app/vault/key');
    await closeVault(tree);
    await handleChange('create', { path: '/app/vault/from-ui' }, createUi(tree));
    expect((await (await connect(tree)).getAcl('/app/vault/from-ui')).acl).toEqual(parseAcl(CLOSED));
  });

  it('refuses a previewed delete if Solr has started since', async () => {
    const tree = createTree();
    addSolr(tree);
    const ui = createUi(tree);
    const id = randomUUID();
    await handleChange('preview', { ...remove('/collections/shop').request, id }, ui);
    await tree.putEphemeral('/live_nodes/a_solr', '');
    const { problem } = (await handleChange('apply', { id }, ui)) as AppliedChange;
    expect([problem?.code, tree.has('/collections/shop')]).toEqual(['refused', true]);
  });

  it('warns that a move is unfinished if it fails after its first step', async () => {
    const tree = createTree('/app/vault/key');
    await setAcl(tree, '/app/vault', `digest:${digestId(CREDENTIAL)}:rda`);
    const ui = createUi(tree);
    const id = randomUUID();
    await handleChange('preview', { ...move('/app', '/moved').request, id }, ui);
    tree.put('/app/vault/key', 'changed');
    const { problem, warnings } = (await handleChange('apply', { id }, ui)) as AppliedChange;
    expect([problem?.code, warnings]).toEqual(['partial', [expect.stringContaining('The move is unfinished')]]);
  });
});

describe('an edit', () => {
  async function edit(tree: LoggedTree, path: string, text: string) {
    const file = inFolder('edited');
    await writeFile(file, text);
    return tree.world.run('edit', [path], { env: { ...ENV, VISUAL: `cp ${file}` } });
  }

  it.each([
    ['config', 'a: 1', 'a: 2', true],
    ['config', 'a: 1', 'a: [secret', false],
    ['config', '<a/>', '<a>secret', false],
    ['app.properties', 'a=1', 'a=secret\\u12', false],
    ['app.json', '', '{secret', false],
    ['config', 'text', '{secret', true],
  ])('of %s from %j to %j is valid in both editors, or in neither', async (name, before, text, isValid) => {
    const tree = createTree();
    tree.put(`/app/${name}`, before);
    expect(findProblem(text, detectLanguage(name, before)) === undefined).toBe(isValid);
    const { exitCode, stderr } = await edit(tree, `/app/${name}`, text);
    expect([exitCode, stderr.includes('is not valid')]).toEqual([0, !isValid]);
    expect(stderr).not.toContain('secret');
  });

  it('warns if the znode was opened meanwhile', async () => {
    const tree = createTree('/app/vault/key');
    await closeVault(tree);
    const session = await connect(tree);
    const sessions: unknown[] = [];
    const onSession = (opened: unknown): void => {
      if (sessions.push(opened) === 2) void session.setAcl('/app/vault', parseAcl(OPEN));
    };
    const { stderr } = await tree.world.run('edit', ['/app/vault'], {
      env: { ...ENV, VISUAL: 'echo new >' },
      onSession,
    });
    expect(listWarnings(stderr)).toEqual([expect.stringContaining('may become readable by everyone')]);
  });
});
