/** The CI script of a small shop, as two jobs that start at the same time on one engine. */
// @module-tag linux
import { writeFile } from 'node:fs/promises';
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { removeContainers } from '../../support/app-containers.js';
import { ZKD } from '../../support/machines/machine.js';
import { docker, IMAGE, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';

const ensembles = useEnsembles();
const web = `${ensembles.name()}-web`;
const worker = `${ensembles.name()}-worker`;

/** The server responds with the configuration file. It does not start without it, and reads it again after SIGHUP. */
const WEB = String.raw`FROM ${HAPROXY}
USER root
RUN printf '%s\n' 'frontend web' 'mode http' 'bind :8000' 'maxconn 50' 'timeout client 5s' \
  'http-request return content-type application/json file /tmp/shop.json' >/web.cfg
EXPOSE 8000
STOPSIGNAL TERM
ENTRYPOINT []
CMD ["sh", "-c", "haproxy -W -db -n 100 -f /web.cfg & trap 'kill -USR2 $!' HUP; trap exit TERM; while kill -0 $!; do wait; done"]`;

const WORKER = String.raw`FROM ${HAPROXY}
USER root
WORKDIR /app
RUN printf '%s\n' '#!/bin/sh' 'echo migrated' >migrate && chmod +x migrate
STOPSIGNAL KILL
ENTRYPOINT []
CMD ["sleep", "600"]`;

const SCRIPT = `
zkd cluster up --size 1 --client-port auto
zkd containers agent --explicit --detach --filter network=zkd-$ZKD_CLUSTER
zkd config apply $ZKD_CLUSTER.yaml --yes
zkd containers run --service ${web} --replicas 3 --config shop:/tmp/shop.json --reload-signal HUP --wait ${web}:1
zkd containers run --service ${worker} --replicas 2 --port none --wait ${worker}:1
url=$(zkd lb up ${web} --publish auto --check-path /health --format '{{.publish}}')
zkd containers ls
zkd containers run --rm --lock /locks/migrate ${worker}:2 ./migrate
zkd lock inspect /locks/migrate --check
zkd containers rollout ${web} --image ${web}:2
curl --fail --silent --noproxy '*' "$url"
`;

beforeAll(async () => {
  for (const [name, dockerfile] of Object.entries({ [web]: WEB, [worker]: WORKER })) {
    for (const version of [1, 2]) {
      const input = `${dockerfile}\nENV VERSION=${version}`;
      await execa('docker', ['build', '--force-rm', '--network', 'none', '--tag', `${name}:${version}`, '-'], {
        input,
      });
    }
    ensembles.defer(() => docker('rmi', '--force', `${name}:1`, `${name}:2`));
  }
});

/** Runs the script, and returns its output and a function that runs further lines. */
async function runJob() {
  const name = ensembles.name();
  const env = {
    ZKD_CLUSTER: name,
    ZKD_CLUSTER_IMAGE: IMAGE,
    ZKD_HEAP: '64m',
    ZKD_LB_IMAGE: HAPROXY,
    ZKD_TIMEOUT: '120s',
  };
  const run = (lines: string) =>
    execa('bash', ['-euo', 'pipefail', '-c', lines.replaceAll(/\bzkd /g, `${ZKD} `)], { env, stdin: 'ignore' });
  ensembles.defer(() => removeContainers(`(${name}-)?(zkd-lb-)?(${web}|${worker})`));
  ensembles.defer(() => run('zkd containers agent --stop'));
  await writeFile(`${name}.yaml`, `shop:\n  job: ${name}\n`);
  const { stdout, stderr } = await run(SCRIPT);
  return { name, run, stdout, stderr };
}

it('passes as two parallel jobs, each with its own replicas, file and balancer', { timeout: 300_000 }, async () => {
  const jobs = await Promise.all([runJob(), runJob()]);
  for (const { name, stdout, stderr, run } of jobs) {
    expect(stdout).toContain('migrated');
    expect(stdout).toMatch(new RegExp(String.raw`"job": "${name}"\s*}\s*$`));
    expect(stderr).not.toMatch(/Failed|Warning(?!.* belongs to ensemble)/);
    // The default names lead to the job's own containers on its network.
    const hosts = await run(`zkd containers run --rm ${worker}:1 getent hosts ${web}-3 zkd-lb-${web}`);
    expect(hosts.stdout.split('\n')).toHaveLength(2);
  }

  const names = await docker('ps', '--filter', `name=${web}-1$`, '--format', '{{.Names}}');
  const job = jobs.find(({ name }) => names.includes(`${name}-${web}-1`));
  if (!job) throw new Error(`No job has fallback names: ${names}`);
  const readBalancer = async (): Promise<string> => {
    const { stdout } = await job.run(`zkd lb up ${web} --publish auto --format '{{.publish}} {{.up}}'`);
    return stdout;
  };
  const [address] = (await readBalancer()).split(' ');
  await job.run(`zkd config set shop/job changed; zkd config sync --service ${web}`);
  await job.run(`zkd containers run --service ${web} --replicas 4 --config shop:/tmp/shop.json --wait ${web}:2`);
  const { stdout: list } = await job.run(`zkd lb ls --format '{{.publish}} {{.up}}'`);
  expect(list).toContain(`${address} 4`);
  expect(await readBalancer()).toBe(`${address} 4`);
  for (let request = 0; request < 4; request += 1) {
    const response = await fetch(`http://${address}`, { headers: { connection: 'close' } });
    expect(await response.json()).toEqual({ job: 'changed' });
  }
});
