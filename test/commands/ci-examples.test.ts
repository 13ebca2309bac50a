/** The examples for CI are valid, and nothing in the manual can install a stranger's package with the name zkd. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { flagsOf, loadCommand } from '../support/commands.js';
import { ACTIONLINT } from '../support/machines/machine.js';
import { findCodeBlock, readManual } from '../support/scenarios/manual-section.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const EXAMPLES = 'docs/examples/ci';
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const readExample = (name: string): string => read(`${EXAMPLES}/${name}`);

describe('the examples for CI', () => {
  it.each(readdirSync(join(ROOT, EXAMPLES)))('are linked or shown unchanged in their guide: %s', (name) => {
    const isLinked = ['github-service.yml', 'zkd.yaml'].includes(name);
    const expected = isLinked ? `(examples/ci/${name})` : `\`\`\`yaml\n${readExample(name)}\`\`\`\n`;
    expect(read(name === 'zkd.yaml' ? 'docs/drills.md' : 'docs/ci.md')).toContain(expected);
  });

  it.each(readdirSync(join(ROOT, EXAMPLES)).filter((name) => name !== 'zkd.yaml'))(
    'install zkd outside the workspace, and start it without npx: %s',
    (name) => {
      expect(readExample(name).match(/\bnp[mx] .*/g)).toEqual(['npm install --global ./vendor/zkd.tgz']);
    },
  );

  it('include the script of the README, which is run as part of the guide', () => {
    const readme = read('README.md');
    const guide = read('docs/ci.md');
    expect(readme).toContain(`\`${findCodeBlock(guide, './test.sh').trim()}\``);
    expect(findCodeBlock(readme, 'pipefail')).toBe(findCodeBlock(guide, 'pipefail'));
  });

  it('pass actionlint', { tags: ['actionlint'] }, () => {
    const workflows = ['github-actions.yml', 'github-service.yml'].map((name) => join(ROOT, EXAMPLES, name));
    expect(spawnSync(ACTIONLINT, workflows, { encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '' });
  });

  const drills = readManual('docs/drills.md', 'Run a drill in CI');

  it.each([
    ['the workflow for GitHub', readExample('github-actions.yml'), ['run']],
    ['the job for GitLab', readExample('gitlab-ci.yml'), ['run']],
    ['the drill for GitHub', findCodeBlock(drills, 'run: '), ['run', 'drill']],
    ['the drill for GitLab', findCodeBlock(drills, 'script:'), ['run', 'drill']],
  ])('use only the expected commands, and flags that exist: %s', async (_, yaml, verbs) => {
    // Parsing joins the commands that span several lines.
    const text = JSON.stringify(parse(yaml));
    const commands = [...text.matchAll(/zkd cluster (\w+) (.*?) -- /g)];
    expect(commands.map(([, verb]) => verb)).toEqual(verbs);
    for (const [, verb, words = ''] of commands) {
      const known = Object.keys(flagsOf(await loadCommand(`cluster:${verb}`)));
      expect(known).toEqual(expect.arrayContaining(words.match(/(?<=--)[\w-]+/g) ?? []));
    }
  });
});

const RUNS_ZKD = /\b(?:npx|pnpx|bunx|bun x|npm exec|(?:pnpm|yarn) dlx)(?:\s+-\S+)*\s+zkd\b/g;
const RUNS_LOCAL_ZKD = /^npx --package=\.\/\S+ zkd$/;
const INSTALLS_BY_NAME = /\b(?:npm|pnpm|bun|yarn)\s+(?:install|i|add)(?:\s+-\S+)*\s+zkd(?![\w/-]|\.\w)/g;

/** Returns the commands that would look for zkd in a package registry. */
function findRegistryCommands(text: string): string[] {
  const runs = text.match(RUNS_ZKD) ?? [];
  const installs = text.match(INSTALLS_BY_NAME) ?? [];
  return [...runs.filter((command) => !RUNS_LOCAL_ZKD.test(command.replace(/\s+/g, ' '))), ...installs];
}

describe('a command that takes zkd from a registry', () => {
  it.each(['npx zkd', 'npx --yes zkd', 'bunx zkd', 'npm install --global zkd', 'pnpm add -D zkd'])(
    'is recognised: %s',
    (command) => {
      expect(findRegistryCommands(`Run \`${command}\`.`)).toEqual([command]);
    },
  );

  it('is in no page, example or help text', () => {
    const docs = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.(md|ya?ml|sh)$/.test(file))
      .map((file) => `docs/${file}`);
    for (const file of ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', ...docs])
      expect(findRegistryCommands(read(file)), file).toEqual([]);
  });
});
