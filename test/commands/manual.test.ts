/** The manual names only commands, flags, pages and files that exist. Other tests run its examples. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { takesTemplate } from '../../src/cli/output/template/commands.js';
import { manualPage } from '../../src/runtime/manual.js';
import { flagsOf, loadCommands } from '../support/commands.js';
import { readManual } from '../support/scenarios/manual-section.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const MAX_LINE_LENGTH = 120;
const inDocs = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' }).map((file) => `docs/${file}`);
const pages = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', ...inDocs.filter((file) => file.endsWith('.md'))];
const read = (page: string): string => readFileSync(join(ROOT, page), 'utf8');
const withoutCode = (text: string): string => text.replace(/^ *```[^]*?^ *```$/gm, '');
const found = (text: string, pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([, one = '']) => one);

const flagsByCommand = new Map(
  Array.from(await loadCommands(), ([id, command]) => [
    id.replaceAll(':', ' '),
    Object.entries(flagsOf(command)).flatMap(([name, { allowNo }]) => [name, ...(allowNo ? [`no-${name}`] : [])]),
  ]),
);
const commands = [...flagsByCommand.keys()].sort((a, b) => b.length - a.length);
const topics = new Set(commands.map((command) => command.replace(/ .*/, '')));

/** Returns the unknown commands and flags in the words after `zkd`. */
function unknownIn(line: string): string[] {
  if (!topics.has(line.replace(/ .*/, '')) || !line.includes(' ')) return [];
  const command = commands.find((one) => `${line} `.startsWith(`${one} `));
  if (command === undefined) return [line];
  const known = ['json', 'help', 'help-all', ...(flagsByCommand.get(command) ?? [])];
  if (takesTemplate({ name: command, flags: known })) known.push('format');
  const flags = found(line.replace(/'[^']*'|"[^"]*"/g, '').replace(/ -- .*/, ''), / --([a-z-]+)/g);
  return flags.filter((flag) => !known.includes(flag)).map((flag) => `${command} --${flag}`);
}

const anchorsOf = (page: string): string[] =>
  found(withoutCode(read(page)), /^#+ (.*)/gm).map((title) =>
    title
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );

it('the index of the manual links to every page for users', () => {
  const linked = found(read('docs/README.md'), /\]\(([^)]+)\)/g).map((link) => `docs/${link}`);
  const forUsers = pages.filter((page) => /^docs\/(?!README|development\/|reference\/|examples\/)/.test(page));
  expect(forUsers.filter((page) => !linked.includes(page))).toEqual([]);
});

describe('the pages that the source names', () => {
  const sources = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.(tsx?|sh)$/.test(file))
    .map((file) => read(`src/${file}`));

  it('exist', () => {
    const named = sources.flatMap((text) => found(text, /(?:\bdocs\/|')([\w/-]+\.md)\b/g));
    expect(named).toContain('examples/strimzi.md');
    expect(named.filter((page) => !pages.includes(`docs/${page}`))).toEqual([]);
  });

  it('are printed with their installed path, which manualPage() returns', () => {
    const code = sources.flatMap((text) => text.split('\n')).filter((line) => !/^\s*(\/?\*|\/\/|# )/.test(line));
    expect(code.filter((line) => /\bdocs\/\S+\.md/.test(line))).toEqual([]);
    expect(manualPage('kafka.md')).toBe(join(ROOT, 'docs/kafka.md'));
  });
});

/** Saved runbooks, scripts and job logs outlive their release, so never remove a row from these tables. */
describe('a reference in a message, runbook or script of any release', () => {
  it.each([
    ['backup.md', 'ClickHouse after a restore', '(clickhouse.md#restore-zookeeper)'],
    ['backup.md', 'Restore lost transaction logs', '--from-volume LOGS'],
    ['clickhouse.md', 'Restore ZooKeeper', 'SYSTEM RESTORE REPLICA'],
    ['kafka.md', 'Restore ZooKeeper', 'reconcile.py'],
    ['kafka.md', 'Two brokers with one id', 'kafka-dump-log.sh'],
    ['outage.md', 'Recover by hand', 'zkd cluster unpack'],
    ['solr.md', 'Restore a configset', 'zkd znode restore /solr/configs/'],
    ['solr.md', 'Restore ZooKeeper', 'rebuild-collections.py'],
  ])('to %s, section "%s", leads to %s', (page, heading, text) => {
    expect(readManual(`docs/${page}`, heading)).toContain(text);
  });

  /** Follows the table of moved pages, as a reader does who misses a page. */
  function currentPageOf(page: string): string {
    const rows = readManual('docs/upgrading.md', 'Moved pages').split('\n');
    const row = rows.find((line) => line.includes(`\`${page}\``));
    return found(row ?? '', /\]\((.+)\)/g)[0] ?? page;
  }

  it.each([
    ['backup.md', '--from-container'],
    ['compose.md', '--alias zookeeper'],
    ['compose.md', '(ensembles.md#keep-your-zoocfg-and-other-files)'],
    ['configuration.md', '# Templates'],
    ['doctor.md', '# Checks'],
    ['ensembles.md', '--volume ./jaas.conf'],
    ['export-format.md', '# The znodes'],
    ['images.md', '(backup.md#import-the-data-of-another-server)'],
    ['moving.md', '--from-container'],
    ['registry.md', '# Registrator settings'],
    ['strimzi.md', 'zkd cluster unpack'],
    ['swarm.md', '# Differences from a single engine'],
    ['undo.md', '# Make the application notice'],
  ])('to %s leads to %s', (page, text) => {
    expect(readManual(`docs/${currentPageOf(page)}`)).toContain(text);
  });
});

describe.each(pages)('%s', (page) => {
  const text = read(page);

  it('uses only commands and flags that exist', () => {
    const lines = found(text, /(?:^ *(?:\$ )?|`|\$\(|sudo | -- )zkd ([^`#|;)\n]*)/gm);
    expect(lines.map((line) => line.trim()).flatMap(unknownIn)).toEqual([]);
  });

  it('links to pages and headings that exist, and names files that exist', () => {
    const isBroken = (link: string): boolean => {
      const [file, anchor] = link.split('#');
      const target = file ? join(dirname(page), file) : page;
      return !existsSync(join(ROOT, target)) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
    };
    expect(found(withoutCode(text), /\]\((?!https?:)([^)]+)\)/g).filter(isBroken)).toEqual([]);
    const files = found(text, /`((?:src|test|docs|\.config|bin\/(?:lib|images))\/[\w./-]+)`/g);
    expect(files.filter((file) => !existsSync(join(ROOT, file)))).toEqual([]);
  });

  it('has no comment after a command, which zsh would pass on as arguments', () => {
    expect(found(text, /^((?:\$ )?(?:zkd|npm|docker|eval|export|curl) [^#'"\n]* # .*)/gm)).toEqual([]);
  });

  it('has wrapped lines of prose', () => {
    const prose = withoutCode(text)
      .split('\n')
      .filter((line) => !line.startsWith('|'));
    expect(prose.filter((line) => line.length > MAX_LINE_LENGTH)).toEqual([]);
  });
});
