// Compares applying a file of 5,000 keys with a script that sets them one by one, and measures the cost of watching
// 10,000 keys while nothing changes. The ensemble has three members, which is zkd's default. All keys already exist and
// get a new value in each round. zkd reads and compares them first.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { findKazoo } from './kazoo.js';
import { compareSeveral, timeProcess } from './measure.js';

const HOSTS = '127.0.0.1:24181,127.0.0.1:24182,127.0.0.1:24183';
const KEYS = 5000;
const WATCHED = 10_000;
const IDLE_MS = 20_000;
/** The unit of CPU time in `/proc/PID/stat`. */
const TICK_MS = 10;
const MAX_MB = 250;
const env = { ZKD_CONNECT: HOSTS, ZKD_CLUSTER: '', CI: '' };

/** Returns the benchmarks of `config apply` and `config watch`. benches.js describes the parameter. */
export function configBenches({ ensemble, rounds, zkdScript }) {
  const zkd = (...args) => timeProcess(process.execPath, [zkdScript, 'config', ...args, '--quiet'], env);

  const within = async (work) => {
    const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
    try {
      await ensemble.up();
      return await work(folder);
    } finally {
      await ensemble.remove();
      rmSync(folder, { recursive: true });
    }
  };

  /** Writes the same keys as YAML for zkd and as JSON for the script, and returns the paths of both files. */
  const writeKeys = (folder, app, count, value, first = 0) => {
    const names = Array.from({ length: count }, (_, index) => [
      `group-${Math.floor((first + index) / 100)}`,
      `key-${index % 100}`,
    ]);
    const text = `${value} ${'x'.repeat(60)}`;
    const yaml = join(folder, `${app}.yaml`);
    const json = join(folder, `${app}.json`);
    writeFileSync(yaml, `${app}:\n${names.map(([group, key]) => `  ${group}.${key}: ${text}\n`).join('')}`);
    writeFileSync(
      json,
      JSON.stringify(Object.fromEntries(names.map(([group, key]) => [`/${app}/${group}/${key}`, text]))),
    );
    return { yaml, json };
  };

  /** Returns the CPU time (in ms per minute) and the memory (in MB) of an idle watch on an application's keys. */
  const idleCost = async (app) => {
    const child = spawn(process.execPath, [zkdScript, 'config', 'watch', app], { env: { ...process.env, ...env } });
    try {
      await once(child.stderr, 'data');
      // Gives the process time to collect the garbage of its initial read.
      await sleep(5000);
      const before = processorMs(child.pid);
      await sleep(IDLE_MS);
      const [, kilobytes] = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'));
      return {
        perMinuteMs: ((processorMs(child.pid) - before) * 60_000) / IDLE_MS,
        megabytes: Number(kilobytes) / 1024,
      };
    } finally {
      child.kill('SIGINT');
      await once(child, 'close');
    }
  };

  return {
    apply: () =>
      within(async (folder) => {
        const kazoo = findKazoo();
        let round = 0;
        await zkd('apply', writeKeys(folder, 'bench', KEYS, 'first').yaml, '--yes');
        return compareSeveral({
          comparisons: [
            { name: `config apply, ${KEYS} keys`, baseline: 'kazoo, one set after the other', goal: 1 / 3 },
          ],
          rounds: rounds(5),
          async measure() {
            const theirs = await kazoo.setKeys(
              HOSTS,
              '/config',
              writeKeys(folder, 'bench', KEYS, `script ${(round += 1)}`).json,
            );
            const ours = await zkd('apply', writeKeys(folder, 'bench', KEYS, `zkd ${round}`).yaml, '--yes');
            return [theirs, ours];
          },
        });
      }),
    watch: () =>
      within(async (folder) => {
        for (let first = 0; first < WATCHED; first += KEYS)
          await zkd('apply', writeKeys(folder, 'many', KEYS, 'value', first).yaml, '--yes');
        return compareSeveral({
          comparisons: [
            {
              name: `config watch, ${WATCHED} keys, idle`,
              baseline: '1% of a CPU',
              unit: 'ms a minute',
              goal: 1,
            },
            { name: `config watch, ${WATCHED} keys, memory`, baseline: 'its goal', unit: 'MB', goal: 1 },
          ],
          rounds: rounds(1),
          isWarm: true,
          async measure() {
            const { perMinuteMs, megabytes } = await idleCost('many');
            return [600, perMinuteMs, MAX_MB, megabytes];
          },
        });
      }),
  };
}

/** Returns the CPU time that a process has used so far. */
function processorMs(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /s, '')
    .split(' ');
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}
