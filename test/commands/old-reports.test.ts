/** After a failure, the files of `--result` and `--junit` never show an earlier run. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { renderJunit } from '../../src/cli/render/cluster/drill.js';
import { useFreeLock, world } from '../support/fixtures/free-lock.js';

useFreeLock();

let folder: string;
let file: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-old-reports-'));
  file = join(folder, 'report');
});
afterEach(() => rm(folder, { recursive: true }));

/** Runs a line in which FILE has this content, and returns the content afterwards. */
async function runWithFile(line: string, content: string, env: Record<string, string> = {}): Promise<string> {
  await writeFile(file, content);
  const [id = '', ...argv] = line.replace('FILE', file).split(' ');
  expect((await world.run(id, argv, { env })).exitCode).not.toBe(0);
  return readFile(file, 'utf8');
}

describe('the result of an earlier run', () => {
  const old = '{"source": "child", "code": 0}';

  it.each([
    'lock:run /job --result FILE --wait soon -- true',
    'lock:run /job --result=FILE --wait',
    'lock:run /job --unknown 5 --result FILE -- true',
    'lock:run /job --wait --result FILE -- true',
    'lock:run /job -E --result=FILE -- true',
    'lock:run /job --result FILE',
    'leader:run /job --result FILE',
    'config:exec --result FILE',
    'cluster:exec --result FILE --member x -- true',
  ])('is replaced by the failure of %s', async (line) => {
    expect(JSON.parse(await runWithFile(line, old))).toMatchObject({ source: 'zkd', code: 2 });
  });

  it('is also replaced in the file of ZKD_RESULT', async () => {
    expect(JSON.parse(await runWithFile('lock:run /job', old, { ZKD_RESULT: file }))).toMatchObject({ code: 2 });
  });

  it("stays in a file that the user's command names", async () => {
    expect(await runWithFile('lock:run /job --wait soon -- tool --result FILE', old)).toBe(old);
  });
});

describe('the report of an earlier drill', () => {
  const old = renderJunit({ cluster: 'zk', scenarios: [], tookMs: 1 });

  it.each(['zk --hold soon', 'zk --scenario none', 'missing --yes', 'zk'])(
    'is replaced by the failure of %s',
    async (words) => {
      const report = await runWithFile(`cluster:drill ${words} --junit FILE`, old, { ZKD_CONNECT: '' });
      expect(report).toMatch(/errors="1".*<error /s);
      expect(report).not.toContain('still running');
    },
  );

  it('stays in a dry run', async () => {
    expect(await runWithFile('cluster:drill zk --hold soon --dry-run --junit FILE', old)).toBe(old);
  });
});

it.each(['lock:run /job tool --result FILE', 'lock:run /job --result FILE', 'cluster:drill --junit FILE --hold soon'])(
  'a usage error in %s leaves another file alone',
  async (line) => {
    expect(await runWithFile(line, '{"code": 0}')).toBe('{"code": 0}');
  },
);
