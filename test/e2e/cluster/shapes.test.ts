/**
 * Ensembles other than three voters on their own network. test/soak/shapes.test.ts covers five voters with two
 * observers.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { IMAGE_3_8 } from '../../support/images.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  listResources,
  docker,
  expectFailure,
  expectNothingLeft,
  IMAGE,
  fetchStatus,
  succeed,
  up,
  useEnsembles,
  ensembleResources,
  type RemovalDocument,
  type UpDocument,
} from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const AUTO = ['--client-port', 'auto', '--image', IMAGE, '--heap', '64m'] as const;
const gone = (name: string): Promise<unknown> => succeed(['cluster', 'down', name, '--volumes']);

describe('sizes', () => {
  it('runs one standalone member beside other ensembles; rm removes its stopped container and keeps the data', async () => {
    const { cluster: other } = await ensembles.share();
    const name = ensembles.name();
    const { cluster } = await up(name, '--size', '1', ...AUTO);
    expect(cluster).toMatchObject({ size: 1, leader: 1, members: [{ id: 1, mode: 'standalone' }] });
    expect(cluster.connect).not.toBe(other.connect);
    await expectFailure(['cluster', 'ps'], {
      exitCode: 2,
      code: 'usage',
      messageParts: ['several ensembles', name, other.name],
    });

    const failure = await expectFailure(['cluster', 'rm', name], {
      exitCode: 12,
      code: 'refused',
      messageParts: [`of ensemble "${name}" is still running`],
    });
    expect(failure.details).toMatchObject({ running: [1], override: '--force' });
    await docker('restart', `zkd-${name}-1`);
    expect(await up(name)).toMatchObject({ changed: false, cluster: { members: [{ mode: 'standalone' }] } });
    await docker('stop', `zkd-${name}-1`);
    const removed = await succeed<RemovalDocument>(['cluster', 'rm', name]);
    expect(removed).toMatchObject({ changed: true, members: [{ id: 1, action: 'removed' }], volumes: [] });
    expect(await listResources(name)).toEqual({ ...ensembleResources(name, 1), containers: [], networks: [] });
    await expectFailure(['cluster', 'rm', name, '--member', '1'], {
      exitCode: 3,
      code: 'not-found',
      messageParts: ['no container for member 1'],
    });
    await gone(name);
    await expectNothingLeft(name);
    expect(await listResources(other.name)).toEqual(ensembleResources(other.name, 1));
    expect(await fetchStatus(other.name)).toMatchObject({ healthy: true });
  });

  itInSoak('warns about an even number of voters, and runs them with an observer that does not vote', async () => {
    const name = ensembles.name();
    const shape = ['--size', '2', '--observers', '1', '--tick-time', '500ms', '--timeout', '120s'];
    const human = await zkd(['cluster', 'up', name, ...shape, ...AUTO]);
    expect(human.exitCode, human.stderr).toBe(0);
    expect(human.stderr).toContain(
      'Warning: 2 voting members tolerate 0 failures, the same as 1, so an odd size is better',
    );
    const { healthy, cluster } = await fetchStatus(name);
    expect(healthy).toBe(true);
    expect(cluster.members.map(({ role }) => role)).toEqual(['participant', 'participant', 'observer']);
    expect(cluster.members.map(({ mode }) => mode).sort()).toEqual(['follower', 'leader', 'observer']);
    await gone(name);
  });
});

describe('settings', () => {
  it('applies the image, settings, subnet, limits and restart policy', async () => {
    const name = ensembles.name();
    const { cluster } = await up(
      name,
      ...[
        '--size',
        '1',
        '--client-port',
        'auto',
        '--image',
        IMAGE_3_8,
        '--subnet',
        '10.213.77.0/24',
        '--tick-time',
        '1500ms',
      ],
      ...[
        '--set',
        'globalOutstandingLimit=777',
        '--set',
        'initLimit=12',
        '--restart',
        'no',
        '--cpus',
        '1.5',
        '--memory',
        '400m',
      ],
    );
    expect(cluster).toMatchObject({
      image: IMAGE_3_8,
      members: [{ version: expect.stringMatching(/^3\.8\./) as string }],
    });
    const zooCfg = await docker('exec', `zkd-${name}-1`, 'cat', '/conf/zoo.cfg');
    expect(zooCfg).toMatch(/^globalOutstandingLimit=777$/m);
    expect(zooCfg.match(/^initLimit=.*$/gm)).toEqual(['initLimit=12']);
    expect(zooCfg).toMatch(/^tickTime=1500$/m);
    expect(await docker('network', 'inspect', '--format', '{{(index .IPAM.Config 0).Subnet}}', `zkd-${name}`)).toBe(
      '10.213.77.0/24',
    );
    const limits = '{{.HostConfig.RestartPolicy.Name}} {{.HostConfig.NanoCpus}} {{.HostConfig.Memory}}';
    expect(await docker('inspect', '--format', limits, `zkd-${name}-1`)).toBe(`no 1500000000 ${400 * 1024 ** 2}`);
    await gone(name);
  });

  it('reads a file from a path and from stdin, flags override it, and a growable single member leads its own quorum', async () => {
    const name = ensembles.name();
    const folder = await mkdtemp(join(tmpdir(), 'zkd-file.'));
    ensembles.defer(() => rm(folder, { recursive: true }));
    const file = join(folder, 'zkd.yaml');
    await writeFile(
      file,
      `name: ${name}\nsize: 5\nimage: ${IMAGE}\nclientPort: auto\nheap: 64m\nset:\n  snapCount: 2000\n`,
    );
    const { cluster } = await succeed<UpDocument>(['cluster', 'up', '--file', file, '--size', '1', '--growable']);
    expect(cluster).toMatchObject({ name, size: 1, leader: 1, members: [{ id: 1, mode: 'leader' }] });
    const zooCfg = await docker('exec', `zkd-${name}-1`, 'cat', '/conf/zoo.cfg');
    expect(zooCfg).toMatch(/^snapCount=2000$/m);
    expect(zooCfg).toMatch(/^standaloneEnabled=false$/m);
    const again = await succeed<UpDocument>(['cluster', 'up', '--file', '-'], { input: `name: ${name}\nsize: 1\n` });
    expect(again).toMatchObject({ changed: false, cluster: { name } });
    await expectFailure(['cluster', 'up', 'other', '--file', file], {
      exitCode: 2,
      code: 'usage',
      messageParts: [name, 'other'],
    });
    await gone(name);
  });

  it('reports every invalid field of a file with its line, and changes nothing', async () => {
    const input = 'name: Bad_Name\nsize: 12\nsise: 3\nset:\n  dataDir: /tmp\nclientPort: 80\n';
    const messageParts = [
      'line 1:',
      'line 2:',
      '1 to 9',
      'line 3: "sise" is not a known field',
      'line 5: "set.dataDir"',
      'line 6:',
      '1024 to 65535',
    ];
    await expectFailure(['cluster', 'up', '--file', '-'], { exitCode: 2, code: 'usage', messageParts }, { input });
    await expectFailure(
      ['cluster', 'up', '--file', '-'],
      { exitCode: 2, code: 'usage', messageParts: ['line 1'] },
      { input: 'size: [1, 2' },
    );
    await expectFailure(['cluster', 'up', '--file', '/does/not/exist.yaml'], {
      exitCode: 2,
      code: 'usage',
      messageParts: ['/does/not/exist.yaml'],
    });
  });

  it('prints the plan and changes nothing with --dry-run', async () => {
    const name = ensembles.name();
    const { cluster, changed, plan } = await succeed<UpDocument>([
      'cluster',
      'up',
      name,
      '--dry-run',
      '--size',
      '1',
      ...AUTO,
    ]);
    expect({ cluster, changed }).toEqual({ cluster: null, changed: true });
    expect(plan.map((step) => step.split(' ').slice(0, 2).join(' ')).sort()).toEqual([
      'configure member',
      'create member',
      'create network',
      'start member',
    ]);
    const human = await zkd(['cluster', 'up', name, '--dry-run', '--size', '1', ...AUTO]);
    expect(human.stdout).toBe([`${name}: planned changes`, ...plan].join('\n'));
    const four = await zkd(['cluster', 'up', name, '--dry-run', '--size', '4', ...AUTO]);
    expect(four.stderr).toContain('Warning: 4 voting members tolerate 1 failure');
    await expectNothingLeft(name);
  });
});

it('joins an existing network and never removes it; ephemeral volumes are removed with the containers', async () => {
  const name = ensembles.name();
  const network = `${name}-outer`;
  await docker('network', 'create', network);
  ensembles.defer(() => docker('network', 'rm', network));
  const { cluster } = await up(name, '--size', '1', '--ephemeral', '--network', network, ...AUTO);
  expect(cluster.network).toBe(network);
  const { networks, volumes } = await listResources(name);
  expect(networks).toEqual([]);
  expect(volumes).toEqual(Array(3).fill(expect.stringMatching(/^[0-9a-f]{64}$/)));
  expect(await fetchStatus(name)).toMatchObject({ healthy: true });
  await succeed(['cluster', 'down', name]);
  await expectNothingLeft(name);
  const all = (await docker('volume', 'ls', '--quiet')).split('\n');
  expect(all.filter((volume) => volumes.includes(volume))).toEqual([]);
  expect(await docker('network', 'ls', '--filter', `name=^${network}$`, '--format', '{{.Name}}')).toBe(network);
  const missing = { exitCode: 3, code: 'not-found', messageParts: [`Network "${name}-nowhere" does not exist`] };
  await expectFailure(['cluster', 'up', name, '--network', `${name}-nowhere`, ...AUTO], missing);
  await expectNothingLeft(name);
});
