/** An operator who knows nothing about the incident, and does exactly what the doctor's conclusion says. */
import { readFile, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { vi } from 'vitest';
import type { Conclusion } from '../../../../src/operations/doctor/index.js';
import { readStatus, POLLING } from '../ledger/servers.js';
import { addFirewallRule } from './firewall.js';
import { readAddress, type Project, type Service } from './project.js';

const RUN = fileURLToPath(new URL('../../../../bin/run.js', import.meta.url));
const COMMAND_TIMEOUT_MS = 180_000;
/** Matches the end of a step that concerns several servers. */
const FOR_SEVERAL = /\. Do this for (?<names>.*?)(?<inTurns>, one at a time, and wait until each serves again)?$/;

interface Step {
  readonly project: Project;
  /** The servers that the step names, or else those that the causes name. */
  readonly services: readonly Service[];
}

/** Stands in for a person. `action` gets the groups of `pattern`, which must match the whole step. */
interface StandIn {
  readonly pattern: RegExp;
  action(step: Step, ...values: string[]): Promise<unknown>;
}

/** Runs a line in a shell. The operator confirms what zkd asks, which takes a flag without a terminal. */
async function execute({ project }: Step, command: string): Promise<string> {
  const zkd = 'zkd() { "$NODE" "$RUN" "$@" || { [ $? = 2 ] && "$NODE" "$RUN" "$@" --yes; }; }';
  const { stdout } = await execa('bash', ['-c', `${zkd}; ${command}`], {
    cwd: project.folder,
    env: { NODE: process.execPath, RUN, ZKD_PULL: 'never', ZKD_CLUSTER: undefined, ZKD_CONNECT: undefined },
    stdin: 'ignore',
    timeout: COMMAND_TIMEOUT_MS,
  });
  return stdout;
}

/** Changes the definition of each server, and creates its container again. */
async function redefine({ project, services }: Step, change: (service: Service) => void): Promise<void> {
  services.forEach(change);
  await project.recreate(services);
}

async function editFile(file: string, settings: readonly string[]): Promise<void> {
  const keyOf = (line: string): string | undefined => line.split('=')[0];
  const lines = (await readFile(file, 'utf8')).split('\n');
  const kept = lines.filter((line) => !settings.map(keyOf).includes(keyOf(line)));
  await writeFile(file, [...kept, ...settings].join('\n'));
}

const STAND_INS: readonly StandIn[] = [
  // None of these applications uses the servers of the test.
  { pattern: /^If Kafka, Solr or ClickHouse uses this ensemble, stop it first, .*$/, action: () => Promise.resolve() },
  // The servers of a test are new, and the unused volumes are those of other tests.
  { pattern: /^If older data is missing, .*$/, action: () => Promise.resolve() },
  {
    pattern: /^(zkd cluster rescue --runbook recover\.sh .*)$/,
    action: (step, command) => execute(step, `${command} && yes yes | bash recover.sh`),
  },
  { pattern: /^Save the files (?:that zkd can reach|of \S+): (zkd .*)$/, action: execute },
  {
    pattern: /^Create its network if it is missing, and recreate the container with the same volumes$/,
    async action(step) {
      await execute(step, `docker network create ${step.project.name}`);
      await step.project.recreate(step.services);
    },
  },
  { pattern: /^((?:docker|zkd) .*)$/, action: execute },
  {
    pattern:
      /^(?:Do not prune volumes\. Preview the newest|Then do the same with the next|Skip this) candidate.*?: ((?:mkdir|zkd) .*)$/,
    async action(step, preview) {
      await execute(step, preview);
      await execute(step, preview.replace(' --dry-run', ''));
    },
  },
  { pattern: /^Unless a volume is mounted read-only, give the data to [^:]*: (docker .*)$/, action: execute },
  {
    pattern: /^Free up space .*, run the commands that this prints: (zkd .*)$/,
    async action(step, command) {
      const output = await execute(step, command);
      for (const [printed] of output.matchAll(/(?<=^ {2})docker .*/gm)) await execute(step, printed);
    },
  },
  {
    pattern: /^Write \d+ to \S+ of [\w-]+(?:, and use (\w+)=(\d+) when you recreate it)?: (echo .*)$/,
    async action(step, variable, value, command) {
      if (variable) for (const { env } of step.services) env[variable] = value;
      await execute(step, command);
    },
  },
  {
    pattern: /^If you recreate .*, add (--volumes-from) (\S+), or it will lose .*\. First run: (docker .*)$/,
    async action(step, flag, holder, command) {
      await execute(step, command);
      for (const { flags, container } of step.services) flags.set(flag, holder.replace('NAME', container));
    },
  },
  {
    pattern: /^Recreate the container with the same volumes and options, and with -e (\w+)=(\S+)$/,
    action: (step, variable, value) =>
      redefine(step, ({ env }) => {
        env[variable] = value;
      }),
  },
  {
    pattern: /^Recreate \S+ with the same volumes and options, and with ((?:-e \w+=\S+ ?)+)$/,
    action: (step, variables) =>
      redefine(step, ({ env }) => {
        for (const [, variable = '', value = ''] of variables.matchAll(/(\w+)=(\S+)/g)) env[variable] = value;
      }),
  },
  {
    pattern:
      /^Add (\S+) to the container's (\w+), and recreate the container with the same volumes(?:\. Keep it on .*)?$/,
    action: (step, value, variable) =>
      redefine(step, ({ env }) => {
        env[variable] = `${env[variable]} ${value}`;
      }),
  },
  {
    pattern: /^In (\w+), replace (.*), and recreate the container with the same volumes$/,
    action(step, variable, list) {
      const names = new Map(Array.from(list.matchAll(/(\S+) with ([\w-]+)/g), ([, address, name]) => [address, name]));
      return redefine(step, ({ env }) => {
        env[variable] = String(env[variable]).replaceAll(/(?<==)[^:]+/g, (host) => names.get(host) ?? host);
      });
    },
  },
  {
    pattern:
      /^Connect it now, and add the network to the container's Compose file .*: (docker network connect (\S+) \S+)$/,
    async action(step, command, network) {
      await execute(step, command);
      for (const { networks } of step.services) networks.add(network);
    },
  },
  { pattern: /^Stop the applications first, and then all members, [^:]*: (docker .*)$/, action: execute },
  { pattern: /^Stop \S+, and give it another port before it starts again: (docker .*)$/, action: execute },
  {
    pattern: /^Use (\S+) as the host in its own entry of (\w+), and recreate the container with the same volumes$/,
    action: (step, host, variable) =>
      redefine(step, ({ env, id }) => {
        env[variable] = String(env[variable]).replace(new RegExp(`(?<=server\\.${id}=)[^:]+`), host);
      }),
  },
  {
    pattern:
      /^(?:Take this step last, [^.]*\. )?Stop the container (\S+), run "(docker .*)", and recreate it with --volume (\S+):(\S+) \(.*\)$/,
    async action(step, name, command, volume, mountPoint) {
      for (const { container } of step.services)
        await execute(step, `docker stop ${name} && ${command}`.replaceAll('NAME', container));
      await redefine(step, ({ mounts, container }) => mounts.set(mountPoint, volume.replace('NAME', container)));
    },
  },
  {
    pattern: /^Change the limit now, and set the same in the container's Compose file .*: (docker update (.*) \S+)$/,
    async action(step, command, limits) {
      await execute(step, command);
      for (const [, flag = '', value = ''] of limits.matchAll(/(\S+) (\S+)/g))
        for (const { flags } of step.services) flags.set(flag, value);
    },
  },
  {
    pattern: /^In the file that is mounted at (\S+) of [\w-]+, set (\S+=\S+(?: and \S+=\S+)*)$/,
    async action({ services }, mountPoint, settings) {
      for (const { mounts } of services) await editFile(String(mounts.get(mountPoint)), settings.split(' and '));
    },
  },
  {
    pattern: /^Allow TCP port (\d+) from this machine in the firewall of (\S+), .*\. The server needs no restart$/,
    async action({ project }, port, host) {
      for (const service of project.services)
        if ((await readAddress(service)) === host) await addFirewallRule(service, port, 'ACCEPT');
    },
  },
];

async function perform(text: string, step: Step): Promise<void> {
  const standIn = STAND_INS.find(({ pattern }) => pattern.test(text));
  if (!standIn) throw new Error(`This step does not say exactly what to do, or has no stand-in: ${text}`);
  await standIn.action(step, ...(standIn.pattern.exec(text) ?? []).slice(1));
}

/** Returns the servers of the first text that names any. A single server needs no name. */
function findSubjects(project: Project, texts: readonly string[]): readonly Service[] {
  if (project.services.length === 1) return project.services;
  return texts.map((text) => project.findNamed(text)).find((named) => named.length > 0) ?? [];
}

/** Executes the steps in their order. A step is taken for all its servers at once, unless it says otherwise. */
export async function followConclusion(project: Project, { causes, nextSteps }: Conclusion<string>): Promise<void> {
  for (const step of nextSteps) {
    const { names = '', inTurns } = FOR_SEVERAL.exec(step)?.groups ?? {};
    const text = step.replace(FOR_SEVERAL, '');
    const services = findSubjects(project, [names, text, ...causes]);
    if (inTurns === undefined) {
      await perform(text, { project, services });
      continue;
    }
    for (const service of services) {
      await perform(text, { project, services: [service] });
      await vi.waitUntil(() => readStatus(service), POLLING);
    }
  }
}
