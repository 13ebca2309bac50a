/** No default timeout ends before the engine has judged a health check. */
import { beforeEach, describe, expect, it } from 'vitest';
import { useQuickTime } from '../support/run/quick-time.js';
import { startAgent } from '../support/worlds/registry-agent.js';
import { createRegistryWorld, type RegistryWorld } from '../support/worlds/registry-world.js';
import { runCommand } from '../support/run-command.js';
import { createWorld } from '../support/worlds/ensemble-world.js';
import { CONNECT } from '../support/worlds/znode-world.js';

useQuickTime();

let world: RegistryWorld;
beforeEach(async () => {
  world = await createRegistryWorld();
  startAgent(world);
});

const RUN = 'containers:run --service web --port 80 --network app --health-cmd true --wait web:1';
const SYNC = 'config:sync shop --path /app.env --service web';
/** Longer than every default timeout, and within three checks at the engine's default interval. */
const SLOW_MS = 70_000;

async function zkd(line: string, env = {}) {
  const [id = '', ...argv] = line.split(' ');
  const { engine, znodes } = world;
  const startedAt = Date.now();
  const result = await runCommand(
    id,
    argv,
    { ...createWorld(), engine, znodes },
    { env: { ZKD_CONNECT: CONNECT, ...env } },
  );
  return { ...result, tookMs: Date.now() - startedAt };
}

function reportAfter(delayMs: number, health: 'healthy' | 'unhealthy'): void {
  const { engine } = world;
  const report = async (id: string): Promise<void> => {
    if (await engine.findContainer(id)) engine.setHealth(id, health);
  };
  engine.onStart = ({ id }) => void setTimeout(() => void report(id), delayMs);
}

describe.each([
  { line: `${RUN} --replicas 2`, flag: '--timeout', variable: 'ZKD_TIMEOUT', startsContainer: true },
  { line: 'containers:rollout web --env A=1', flag: '--timeout', variable: 'ZKD_TIMEOUT', startsContainer: true },
  { line: 'containers:undrain web-1', flag: '--timeout', variable: 'ZKD_TIMEOUT', startsContainer: false },
  { line: `${SYNC} --restart`, flag: '--health-timeout', variable: 'ZKD_CONFIG_HEALTH_TIMEOUT', startsContainer: true },
])('$line with a slow health check', ({ line, flag, variable, startsContainer }) => {
  beforeEach(async () => {
    reportAfter(0, 'healthy');
    await zkd('config:set shop/color blue');
    await zkd(RUN);
    reportAfter(SLOW_MS, 'healthy');
    if (!startsContainer) await world.engine.restartContainer('web-1');
  });

  it('waits for the result', async () => {
    const { exitCode, stderr, tookMs } = await zkd(line);
    expect(exitCode, stderr).toBe(0);
    expect(tookMs).toBeGreaterThan(60_000);
  });

  it('keeps a timeout from a flag', async () => {
    const { stdout, stderr } = await zkd(`${line} ${flag} 5s`);
    expect(stdout + stderr).toContain('within 5 s');
  });

  it('keeps a timeout from a variable', async () => {
    const { stdout, stderr } = await zkd(line, { [variable]: '5s' });
    expect(stdout + stderr).toContain('within 5 s');
  });
});

describe('an extended wait', () => {
  it('is announced, and ends soon after the container has become unhealthy', async () => {
    reportAfter(40_000, 'unhealthy');
    const { exitCode, stderr, tookMs } = await zkd(RUN);
    expect(exitCode).toBe(10);
    expect(stderr).toMatch(/has no result yet.*web-1: it is unhealthy/s);
    expect(tookMs).toBeLessThan(50_000);
  });

  it('ends after the start period and the retries if the engine never runs the check', async () => {
    const { exitCode, tookMs } = await zkd(`${RUN} --health-start-period 40s --health-interval 1s --health-timeout 1s`);
    expect(exitCode).toBe(7);
    expect(tookMs).toBeGreaterThan(46_000);
    expect(tookMs).toBeLessThan(60_000);
  });

  it('is not prolonged by a crash loop', async () => {
    const { engine } = world;
    engine.onStart = ({ id }) => void setTimeout(() => engine.exit(id, 1), 12_000);
    const { exitCode, tookMs } = await zkd(`${RUN} --restart unless-stopped`);
    expect(exitCode).toBe(10);
    expect(tookMs).toBeLessThan(50_000);
  });
});
