import { beforeAll, describe, expect, it } from 'vitest';
import { contextOf } from '../../../../src/cli/command-context.js';
import { Catalog } from '../../../../src/cli/shell/catalog.js';
import { completeLine, type CompletionContext } from '../../../../src/cli/shell/complete.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { loadConfig } from '../../../support/run-command.js';

const znodes = new FakeZooKeeper();
let context: CompletionContext;
beforeAll(async () => {
  znodes.putAll(['/app/config/a', '/app/my node', "/app/it's", '/app/job-1', '/app/job-2', '/other']);
  const config = await loadConfig();
  const session = await openFakeSession(znodes, { servers: [{ host: 'zk', port: 2181 }] });
  context = { catalog: new Catalog(config, contextOf(config), ['connect']), session, currentPath: '/app' };
});

/** Returns the line as each candidate would leave it. */
async function completions(line: string, overrides: Partial<CompletionContext> = {}): Promise<string[]> {
  const [candidates, replaced] = await completeLine(line, { ...context, ...overrides });
  return candidates.map((candidate) => `${line.slice(0, line.length - replaced.length)}${candidate}`);
}

describe('Tab', () => {
  it.each([
    ['deletea', ['deleteall ']],
    ['acl ', ['acl get', 'acl set']],
    ['help pw', ['help pwd ']],
    ['get --pre', ['get --pretty ']],
    ['get --conn', []],
    ['ls -o js', ['ls -o json ']],
    ['cd co', ['cd config/']],
    ['get /ot', ['get /other ']],
    ['get ../ot', ['get ../other ']],
    ['get j', ['get job-1', 'get job-2']],
    ['get my', ['get my\\ node ']],
    ['get my\\ n', ['get my\\ node ']],
    ['get "/app/my n', ['get "/app/my node" ']],
    ["get 'it", ["get 'it'\\''s' "]],
    ['cp config j', ['cp config job-1', 'cp config job-2']],
    ['delete -v 1 co', ['delete -v 1 config/']],
    ['setAcl -R co', ['setAcl -R config/']],
    ['set config co', []],
    ['addauth digest ', []],
    ['get missing/', []],
    ['import CONTRIB', ['import CONTRIBUTING.md ']],
  ])('completes: %s', async (line, expected) => {
    expect(await completions(line)).toEqual(expected);
  });

  it('offers no paths without a connection, or after a failure', async () => {
    expect(await completions('get co', { session: undefined })).toEqual([]);
    znodes.failNext('children', 'connection-lost');
    expect(await completions('get co')).toEqual([]);
  });
});
