// Generates these files from the built code: oclif.manifest.json, docs/exit-codes.md and docs/commands.md.
// `--check` changes nothing and fails where a committed one is stale. The build must not run this: then the check
// would compare files that were just written.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Plugin } from '@oclif/core/config';

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (path) => (existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : '');

async function manifest() {
  // This is `oclif manifest` without its slow start and its update check. It ignores the existing manifest,
  // which would hide new commands.
  const plugin = new Plugin({
    children: [],
    errorOnManifestCreate: true,
    ignoreManifest: true,
    respectNoCacheDefault: true,
    root,
    type: 'core',
  });
  await plugin.load();
  // oclif reads the folders concurrently, so the order of its commands varies.
  const commands = Object.fromEntries(Object.entries(plugin.manifest.commands).sort(([a], [b]) => a.localeCompare(b)));
  return `${JSON.stringify({ ...plugin.manifest, commands }, null, 2)}\n`;
}

async function exitCodes() {
  const { EXIT_CODES } = await import(join(root, 'dist/exit-codes.js'));
  const rows = Object.entries(EXIT_CODES).map(([name, { number, meaning }]) => `| ${number} | ${name} | ${meaning} |`);
  return `# Exit codes\n\nGenerated from \`src/exit-codes.ts\`. With \`--json\` the name is \`error.code\`, the number \`error.exitCode\`.\n\n| code | name | when |\n| --- | --- | --- |\n${rows.join('\n')}\n`;
}

/** Breaks each line of a text after at most 120 characters. */
const wrap = (text) => text.replace(/(?=.{121})(.{1,120}) /g, '$1\n');

const commandName = (id) => id.replaceAll(':', ' ');
const expandTemplate = (text) => (text ?? '').replaceAll('<%= config.bin %>', 'zkd');

function commandsOf(text) {
  return Object.values(JSON.parse(text).commands)
    .filter((command) => !command.hidden)
    .sort((a, b) => a.id.localeCompare(b.id));
}

function usage(command) {
  if (typeof command.usage === 'string') return `zkd ${command.usage}`;
  const args = Object.values(command.args).map((arg) =>
    arg.required ? arg.name.toUpperCase() : `[${arg.name.toUpperCase()}]`,
  );
  return ['zkd', commandName(command.id), ...args].join(' ');
}

async function reference(text) {
  const { EXIT_CODES } = await import(join(root, 'dist/exit-codes.js'));
  const { topicVariableOf } = await import(join(root, 'dist/cli/flags/topic-variables.js'));
  const commands = commandsOf(text);
  const overview = commands.map(
    ({ id, summary }) => `| [\`${commandName(id)}\`](#${id.replaceAll(':', '-')}) | ${expandTemplate(summary)} |`,
  );
  const sections = commands.map((command) => {
    const flags = Object.values(command.flags)
      .filter((flag) => !flag.hidden)
      .map((flag) => {
        const value =
          flag.type === 'option' ? ` ${flag.helpValue ?? (flag.options ? flag.options.join('|') : 'VALUE')}` : '';
        const name = `${flag.char ? `-${flag.char}, ` : ''}--${flag.allowNo ? '[no-]' : ''}${flag.name}${value}`;
        const escape = (cell) => expandTemplate(cell).replaceAll('|', '\\|');
        const variable = flag.env ? `\`${topicVariableOf(flag.env, command.id.split(':')[0])}\`` : '';
        return `| \`${escape(name)}\` | ${variable} | ${escape(flag.summary ?? flag.description)} |`;
      });
    const examples = (command.examples ?? []).map(
      (example) => `# ${example.description}\n${expandTemplate(example.command)}`,
    );
    return [
      `## ${commandName(command.id)}`,
      expandTemplate(command.summary),
      `\`${usage(command)}\``,
      wrap(expandTemplate(command.description)),
      ...(command.exits?.length > 0
        ? [
            wrap(
              `Can also end with ${command.exits.map((name) => `${EXIT_CODES[name].number} ${name}`).join(', ')} ([codes](exit-codes.md)).`,
            ),
          ]
        : []),
      `\`\`\`sh\n${examples.join('\n\n')}\n\`\`\``,
      `| flag | variable | what it does |\n| --- | --- | --- |\n${flags.join('\n')}`,
    ].join('\n\n');
  });
  const head = [
    '# Commands',
    'This page is generated from the commands. `zkd help COMMAND` prints the same.',
    `A variable with a topic in its name, such as \`ZKD_CLUSTER_FILE\`, applies only to the commands of that topic. Its short name works too, but [reaches all topics](changes.md#variables).`,
  ].join('\n\n');
  return `${[wrap(head), `| command | what it does |\n| --- | --- |\n${overview.join('\n')}`, ...sections].join('\n\n')}\n`;
}

const manifestText = await manifest();
const files = {
  'oclif.manifest.json': manifestText,
  'docs/exit-codes.md': await exitCodes(),
  'docs/commands.md': await reference(manifestText),
};
const stale = Object.entries(files).filter(([path, text]) => read(path) !== text);
if (process.argv.includes('--check')) {
  for (const [path] of stale) console.error(`${path} is stale: run npm run generate and commit it`);
  process.exitCode = stale.length > 0 ? 1 : 0;
} else {
  for (const [path, text] of stale) writeFileSync(join(root, path), text);
}
