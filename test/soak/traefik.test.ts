/** Follows docs/services.md with the real Traefik. The short form is test/commands/config/render-traefik.test.ts. */
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { request, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { removeContainers } from '../support/app-containers.js';
import { freePort } from '../support/free-port.js';
import { httpServerImage } from '../support/http-server.js';
import { CACHE } from '../support/machines/machine.js';
import { docker, IMAGE, up, useEnsembles } from '../support/scenario.js';
import { HAPROXY } from '../support/scenarios/balanced-services.js';
import { followSteps, readSteps, type Step } from '../support/scenarios/manual-steps.js';
import { findFile, readTraefikGuide } from '../support/scenarios/traefik-guide.js';

const ensembles = useEnsembles();

/** Builds two versions of an image that stands in for nginx. It has `cat`, and its server exits without a delay. */
async function buildImages(name: string, folder: string): Promise<void> {
  await docker('create', '--name', `${name}-source`, await httpServerImage());
  const settings = ['--entrypoint=server', '--user=root', '--stop-signal=SIGTERM', '--env=GRACE_MS=0'];
  await docker('create', '--name', `${name}-model`, ...settings, HAPROXY);
  await docker('cp', `${name}-source:/bin/server`, folder);
  await docker('cp', join(folder, 'server'), `${name}-model:/usr/bin/`);
  for (const version of ['1.27', '1.28'])
    await docker('commit', `--change=LABEL version=${version}`, `${name}-model`, `zkdtest/${name}:${version}`);
}

/** Returns the status and body of the response, or the error. A POST echoes its body, which is empty. */
async function send(port: number, host: string, method: string, path: string): Promise<string> {
  try {
    const sent = request({ host: '127.0.0.1', port, method, path, headers: { host } }).end();
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return `${response.statusCode} ${await text(response)}`.trim();
  } catch (error) {
    return String(error);
  }
}

/** Sends requests without a pause. Returns a function that stops them, and returns the distinct responses. */
function startTraffic(port: number, host: string): () => Promise<string[]> {
  const responses = new Set<string>();
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const repeat = async (method: string, path: string): Promise<void> => {
    while (!stopped.signal.aborted) responses.add(await send(port, host, method, path));
  };
  const clients = [repeat('POST', '/'), ...[5, 50, 700].map((ms) => repeat('GET', `/slow?ms=${ms}`))];
  return async () => {
    stopped.abort();
    await Promise.all(clients);
    return [...responses].sort();
  };
}

/** Returns the responses that the current replicas of a service give to a GET. */
async function listResponsesOf(service: string): Promise<string[]> {
  const hostNames = await docker('inspect', '--format={{.Config.Hostname}}', `${service}-1`, `${service}-2`);
  return hostNames.split('\n').map((hostName) => `200 ${hostName}`);
}

it('Traefik routes two host names as the guide shows, and a rollout loses no request', async () => {
  const name = ensembles.name();
  const shop = `${name}-shop`;
  const blog = `${name}-blog`;
  const folder = await mkdtemp(join(tmpdir(), 'zkd-traefik-'));
  ensembles.defer(async () => {
    await rm(folder, { recursive: true });
    await removeContainers(`${name}-`);
    await docker('rmi', `zkdtest/${name}:1.27`, `zkdtest/${name}:1.28`);
  });
  await Promise.all([up(name, '--size', '1', '--client-port', 'auto', '--image', IMAGE), buildImages(name, folder)]);
  const port = await freePort();
  const guide = readTraefikGuide()
    .replaceAll(/\b(shop|blog)\b/g, `${name}-$1`)
    .replaceAll('nginx:', `zkdtest/${name}:`)
    .replaceAll('curl -fs localhost', 'server check')
    .replaceAll('8080', String(port));
  for (const file of ['routes.hbs', 'traefik.yml']) await writeFile(join(folder, file), findFile(guide, file));

  const checks: (() => Promise<void>)[] = [];
  const startChecks = async (): Promise<void> => {
    for (const service of [shop, blog]) {
      const before = await listResponsesOf(service);
      const stop = startTraffic(port, `${service}.example.com`);
      checks.push(async () => {
        const expected = new Set(['200', ...before, ...(await listResponsesOf(service))]);
        expect(expected.size).toBe(service === shop ? 5 : 3);
        expect(await stop()).toEqual([...expected].sort());
      });
    }
  };
  const finishChecks = async (): Promise<void> => {
    for (const check of checks) await check();
    await docker('kill', `${blog}-1`, `${blog}-2`);
    await expect.poll(() => send(port, `${blog}.example.com`, 'GET', '/')).toMatch(/^503/);
    expect(await listResponsesOf(shop)).toContain(await send(port, `${shop}.example.com`, 'GET', '/'));
  };
  const steps = readSteps(guide).map((step): Step => {
    if (step.command.startsWith('zkd containers rollout')) return { ...step, before: startChecks };
    return step.command.startsWith('kill') ? { ...step, before: finishChecks } : step;
  });
  expect(steps.filter(({ before }) => before)).toHaveLength(2);
  const prepare = { command: `cd ${folder}; PATH=$PATH:${CACHE}/traefik/bin`, shown: [] };
  expect(await followSteps([prepare, ...steps], { ZKD_CLUSTER: name, no_proxy: '127.0.0.1' })).toEqual([]);
});
