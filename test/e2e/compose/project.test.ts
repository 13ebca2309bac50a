// @module-tag compose
import { chmod, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  findOutdatedReason,
  findResourceDrift,
  observeProject,
  openCompose,
  readProject,
  rejectResourceDrift,
  type Compose,
} from '../../../src/services/compose/project/index.js';
import { createProject, type TestProject } from '../../support/compose-project.js';
import { httpServerImage } from '../../support/http-server.js';
import { docker, useEnsembles } from '../../support/scenario.js';

const ensembles = useEnsembles();

function open(project: TestProject, onWarning?: (message: string) => void): Compose {
  return openCompose({
    selection: { files: [join(project.folder, 'compose.yaml')], projectName: undefined, profiles: [], envFiles: [] },
    engine: ensembles.engine,
    env: { ...process.env, ...project.env, LC_ALL: undefined, SIZE: '3' },
    signal: new AbortController().signal,
    onWarning,
  });
}

describe('the file of a compose project', () => {
  it('is read with its variables, profiles and x-zkd', async () => {
    const project = await createProject(
      ensembles,
      `x-zkd: { cluster: { size: '\${SIZE}' }, config: keys.yaml }
services:
  api:
    build: .
    deploy: { replicas: 3 }
    depends_on: { migrate: { condition: service_completed_successfully } }
    labels: { zkd.service: api, price: 5$$, locale: '\${LC_ALL}' }
    ports: ['127.0.0.1::80']
    stop_grace_period: 1m30s
    networks: [back]
    x-zkd:
      config: 'api:/etc/api.json'
      reloadSignal: sighup
      balancer: { publish: 8080, checkPath: /a$$b, sticky: true, network: back }
  migrate:
    image: migrate
    ports: ['127.0.0.1:8081:80']
    networks: [back]
    volumes: ['data:/data:ro', /cache]
    x-zkd: { lock: /locks/migrate }
  debug:
    image: debug
    profiles: [debug]
    env_file: missing.env
    networks: [back]
    x-zkd: { balancer: { certificate: missing.pem } }
networks: { back: , default: { name: unused } }
volumes: { data: }
`,
    );
    const { name, folder } = project;
    const warnings: string[] = [];
    expect(await readProject(open(project, (warning) => warnings.push(warning)))).toMatchObject({
      name,
      folder,
      defaultNetwork: 'unused',
      cluster: { settings: { size: 3 } },
      configFile: join(folder, 'keys.yaml'),
      inactiveServices: [{ name: 'debug', balancer: { explicit: {} } }],
      services: [
        {
          name: 'migrate',
          lock: '/locks/migrate',
          hasFixedPort: true,
          registeredNames: [],
          mounts: [{ source: `${name}_data`, isReadOnly: true }, { source: undefined }],
        },
        {
          image: `${name}-api`,
          replicas: 3,
          hasFixedPort: false,
          labels: { price: '5$', locale: '' },
          registeredNames: ['api'],
          stopTimeoutMs: 90_000,
          configFiles: [{ prefix: 'api', path: '/etc/api.json' }],
          reloadSignal: 'HUP',
          balancer: { explicit: { publish: { port: 8080 }, checkPath: '/a$b', sticky: true, network: `${name}_back` } },
        },
      ],
    });
    expect(warnings).toEqual([expect.stringContaining('"LC_ALL" variable is not set')]);
  });

  it('is rejected with all problems of x-zkd, or with the error of compose', async () => {
    const extension = { lok: '/a', reloadSignal: 'HUP', balancer: { checkpath: '/', slots: 0 } };
    const project = await createProject(ensembles, {
      'x-zkd': { cluster: { sise: 3, tickTime: 'soon' } },
      services: { api: { image: 'api', 'x-zkd': extension } },
    });
    const problems = [
      /^x-zkd\.cluster: "sise" .* "size"/,
      /^x-zkd\.cluster: "tickTime": "soon"/,
      /^services\.api\.x-zkd: "lok" .* "lock"/,
      /^services\.api\.x-zkd\.reloadSignal: it requires "config"/,
      /^services\.api\.x-zkd\.balancer: "checkpath" .* "checkPath"/,
      /^services\.api\.x-zkd\.balancer\.slots: /,
    ];
    await expect(readProject(open(project))).rejects.toMatchObject({
      code: 'usage',
      details: { problems: problems.map((problem): unknown => expect.stringMatching(problem)) },
    });
    await project.write({ services: { api: {} } });
    await expect(readProject(open(project))).rejects.toMatchObject({
      code: 'usage',
      message: expect.stringMatching(/^service "api" has neither an image nor a build/) as string,
    });
  });

  it('has the paths of an included or extended file resolved in its folder, and is rejected for its x-zkd', async () => {
    const project = await createProject(ensembles, {
      include: ['sub/included.yaml'],
      services: { child: { extends: { file: 'base/base.yaml', service: 'api' } } },
    });
    const services = { api: { image: 'api', 'x-zkd': { balancer: { haproxyConfig: 'lines.cfg' } } } };
    await project.write({ services }, 'sub/included.yaml');
    await project.write({ services }, 'base/base.yaml');
    const problemsOf = (...problems: string[]) => ({
      code: 'usage',
      details: { problems: problems.map((problem): unknown => expect.stringContaining(problem)) },
    });
    await expect(readProject(open(project))).rejects.toMatchObject(problemsOf('sub/lines.cfg', 'base/lines.cfg'));

    await project.write({ include: ['sub/included.yaml'] });
    await project.write({ include: [{ path: ['deep/nested.yaml'] }] }, 'sub/included.yaml');
    await project.write({ 'x-zkd': { cluster: {} }, services: { api: { image: 'api' } } }, 'sub/deep/nested.yaml');
    await expect(readProject(open(project))).rejects.toMatchObject(problemsOf('sub/deep/nested.yaml'));

    await project.write({ include: ['base/base${SIZE}.yaml'] });
    await project.write({ services }, 'base/base3.yaml');
    await expect(readProject(open(project))).rejects.toMatchObject(problemsOf('use an absolute path'));
  });

  it.each([
    ['echo 2.26.1-4', 'compose-too-old'],
    ['exit 1', 'compose-missing'],
  ])('is not read by a compose that answers with "%s"', async (answer, reason) => {
    const project = await createProject(ensembles, {});
    const plugin = '../docker/cli-plugins/docker-compose';
    const metadata = `[ "$1" != docker-cli-plugin-metadata ] || exec echo '{"SchemaVersion":"0.1.0","Vendor":"test"}'`;
    await rm(join(project.folder, plugin));
    await project.write(`#!/bin/sh\n${metadata}\n${answer}\n`, plugin);
    await chmod(join(project.folder, plugin), 0o755);
    await expect(readProject(open(project))).rejects.toMatchObject({ code: 'engine-unavailable', details: { reason } });
  });
});

describe('a running compose project', () => {
  it('differs from its file exactly where compose would recreate something', async () => {
    const project = await createProject(ensembles);
    const base = await httpServerImage();
    const image = await project.buildImage('1', `FROM ${base}`);
    const labels = { b: '<a&b> $$ é', 10: 'x', 9: 'y' };
    const server = { image: base, environment: { GRACE_MS: '0' }, labels };
    await project.write('PORT=81\n', 'side.env');
    const side = {
      network_mode: 'service:web',
      volumes_from: ['web:ro'],
      env_file: 'side.env',
      deploy: { replicas: 1 },
    };
    const file = {
      services: { web: { ...server, image, volumes: ['data:/data'] }, side: { ...server, ...side } },
      networks: { default: { labels } as object },
      volumes: { data: { labels } as object },
    };
    const { engine } = ensembles;
    const compose = open(project);
    const compare = async () => {
      await project.write(file);
      const model = await readProject(compose);
      const observed = await observeProject(model, engine);
      const reasons = model.services.flatMap((service) =>
        (observed.containers.get(service.name) ?? []).map((one) => findOutdatedReason(service, one, observed)),
      );
      return { reasons, drift: await findResourceDrift(model, engine) };
    };
    await project.write(file);
    await compose.run(['up', '--detach']);
    await project.compose('run', '--detach', '--no-deps', 'web');
    expect(await compare()).toEqual({ reasons: [undefined, undefined], drift: [] });

    file.services.side.environment = { GRACE_MS: '1' };
    expect((await compare()).reasons).toEqual([undefined, expect.stringContaining('definition')]);
    file.services.side.environment = server.environment;

    file.volumes.data = { name: `${project.name}-renamed` };
    const sharing = expect.stringContaining('"web"') as string;
    expect(await compare()).toEqual({ reasons: [expect.stringContaining('-renamed'), sharing], drift: [] });

    await docker('tag', await httpServerImage('checked'), image);
    expect((await compare()).reasons).toEqual(['its image has changed', sharing]);

    file.volumes.data = {};
    file.networks.default = { labels, internal: true };
    const drift = [
      { kind: 'network', name: `${project.name}_default` },
      { kind: 'volume', name: `${project.name}_data` },
    ];
    expect((await compare()).drift).toEqual(drift);
    await expect(rejectResourceDrift(await readProject(compose), engine, compose)).rejects.toMatchObject({
      code: 'refused',
    });
    file.networks.default = { labels, name: `${project.name}-renamed` };
    expect((await compare()).drift).toEqual(drift);
  });
});
