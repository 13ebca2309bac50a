import { describe, expect, it } from 'vitest';
import type { ExposedPort } from '../../../../src/engine/index.js';
import {
  servicesOf,
  type LabelledContainer,
  type LabelRules,
} from '../../../../src/services/registry/records/labels.js';

const RULES: LabelRules = { advertise: 'published', isExplicit: false, tags: [], payload: 'none' };
const published = (port: number, protocol: ExposedPort['protocol'] = 'tcp'): ExposedPort => ({
  port,
  protocol,
  bindings: [{ hostAddress: '0.0.0.0', hostPort: 8000 + port }],
});
const exposed = (port: number): ExposedPort => ({ port, protocol: 'tcp', bindings: [] });

function read(container: Partial<LabelledContainer>, rules: Partial<LabelRules> = {}) {
  const complete = {
    image: 'registry.example:5000/team/web:1.2',
    labels: {},
    env: {},
    exposedPorts: [published(80)],
    ...container,
  };
  return servicesOf(complete, { ...RULES, ...rules });
}
const names = (...args: Parameters<typeof read>): string[] =>
  read(...args).services.map(({ service, port }) => `${service} ${port}`);

describe('a container without service labels or variables', () => {
  it("is registered under its image's name, for each published port", () => {
    expect(names({})).toEqual(['web 80']);
    expect(names({ image: 'nginx@sha256:0123' })).toEqual(['nginx 80']);
    expect(names({ exposedPorts: [published(80), exposed(81), published(53, 'udp')] })).toEqual([
      'web-80 80',
      'web-53 53',
    ]);
    expect(names({ exposedPorts: [exposed(80)] }, { advertise: 'network' })).toEqual([]);
    expect(names({ exposedPorts: [] })).toEqual([]);
  });

  it('is skipped if only explicit services are registered', () => {
    expect(names({}, { isExplicit: true })).toEqual([]);
    expect(names({ env: { SERVICE_TAGS: 'a' } }, { isExplicit: true })).toEqual([]);
    expect(
      names({ env: { SERVICE_80_NAME: 'x' }, exposedPorts: [published(80), published(81)] }, { isExplicit: true }),
    ).toEqual(['x 80']);
  });

  it('is skipped if zkd itself manages it', () => {
    expect(names({ labels: { 'zkd.schema': '1', 'zkd.service': 'web' } })).toEqual([]);
  });
});

describe('the SERVICE_ settings', () => {
  it.each([
    ['published', [published(80), published(443)], ['api-80 80']],
    ['published', [published(80), exposed(443)], ['api 80']],
    ['published', [exposed(80), published(443)], []],
    ['network', [published(80), exposed(443)], ['api-80 80']],
    ['network', [exposed(80), exposed(443)], ['api-80 80']],
    ['network', [published(80)], ['api 80']],
  ] as const)(
    'with --advertise %s and the ports %j, count the ignored port 443 when they name the services',
    (advertise, ports, expected) => {
      const env = { SERVICE_NAME: 'api', SERVICE_443_IGNORE: '1' };
      expect(names({ env, exposedPorts: ports }, { advertise })).toEqual(expected);
    },
  );

  it('name all ports or a single one, and only a name for a single port gets no suffix', () => {
    const exposedPorts = [published(80), published(443)];
    expect(names({ env: { SERVICE_NAME: 'api' } })).toEqual(['api 80']);
    expect(names({ env: { SERVICE_NAME: 'api' }, exposedPorts })).toEqual(['api-80 80', 'api-443 443']);
    expect(names({ env: { SERVICE_NAME: 'api', SERVICE_443_NAME: 'safe' }, exposedPorts })).toEqual([
      'api-80 80',
      'safe 443',
    ]);
  });

  it('prefer labels to variables, and settings for one port to those for all ports', () => {
    expect(names({ env: { SERVICE_NAME: 'env' }, labels: { SERVICE_NAME: 'label' } })).toEqual(['label 80']);
    expect(names({ env: { SERVICE_80_NAME: 'port' }, labels: { SERVICE_NAME: 'label' } })).toEqual(['port 80']);
    expect(names({ env: { SERVICE_80_NAME: 'port' }, labels: { SERVICE_80_NAME: 'label' } })).toEqual(['label 80']);
  });

  it('skip a container or a port if IGNORE has any non-empty value', () => {
    const exposedPorts = [published(80), published(81)];
    expect(names({ env: { SERVICE_IGNORE: 'false' } })).toEqual([]);
    expect(names({ env: { SERVICE_IGNORE: '' } })).toEqual(['web 80']);
    expect(names({ env: { SERVICE_81_IGNORE: '1' }, exposedPorts })).toEqual(['web-80 80']);
  });

  it('provide tags and an id, and all other labels become metadata', () => {
    const env = {
      SERVICE_TAGS: 'a,,b\\,c',
      SERVICE_ID: 'one',
      SERVICE_KEY: 'hidden',
      SERVICE_80_PW: 'hidden',
      SERVICE_SECRET_ID: 'hidden',
    };
    const labels = { SERVICE_REGION: 'us2', SERVICE_80_CHECK_HTTP: '/up', SERVICE_81_X: 'no', OTHER: '1' };
    expect(read({ env, labels }, { tags: ['all', 'a'] }).services).toEqual([
      {
        service: 'web',
        port: 80,
        protocol: 'tcp',
        id: 'one',
        tags: ['a', 'b,c', 'all'],
        metadata: { region: 'us2', check_http: '/up' },
        weight: 1,
        payload: 'none',
      },
    ]);
    expect(read({ exposedPorts: [published(53, 'udp')] }).services).toMatchObject([{ protocol: 'udp', tags: ['udp'] }]);
  });

  it('include ports that are only exposed, if these are reachable', () => {
    const env = { SERVICE_NAME: 'api' };
    const exposedPorts = [exposed(80)];
    expect(names({ env, exposedPorts }, { advertise: 'network' })).toEqual(['api 80']);
    expect(
      names({ env: { SERVICE_80_NAME: 'x' }, exposedPorts: [exposed(80), exposed(81)] }, { advertise: 'host' }),
    ).toEqual(['x 80']);
    expect(read({ env, exposedPorts })).toMatchObject({ services: [], problems: ['port 80 is not published'] });
  });
});

describe("zkd's own labels", () => {
  it('can set every field of a service', () => {
    const labels = {
      'zkd.service': 'api',
      'zkd.port': '8080',
      'zkd.id': 'one',
      'zkd.network': 'app',
      'zkd.tags': 'a,b',
      'zkd.weight': '2.5',
      'zkd.health': 'ignore',
      'zkd.payload': 'spring',
      'zkd.metadata.zone': 'a',
    };
    expect(read({ labels, exposedPorts: [] }, { advertise: 'network' })).toEqual({
      services: [
        {
          service: 'api',
          id: 'one',
          port: 8080,
          protocol: 'tcp',
          tags: ['a', 'b'],
          metadata: { zone: 'a' },
          weight: 2.5,
          payload: 'spring',
        },
      ],
      network: 'app',
      problems: [],
      notes: [
        'Curator clients without Spring Cloud cannot read the records of "api", because they have the Spring payload',
      ],
    });
  });

  it('override the SERVICE_ settings', () => {
    const env = { SERVICE_NAME: 'env', SERVICE_ID: 'env-1', SERVICE_ZONE: 'b' };
    const labels = { 'zkd.service': 'own', 'zkd.id': 'own-1', 'zkd.metadata.zone': 'a' };
    expect(read({ env, labels }).services).toMatchObject([{ service: 'own', id: 'own-1', metadata: { zone: 'a' } }]);
  });

  it('need no port if the container has only one', () => {
    const labels = { 'zkd.service': 'own' };
    expect(names({ labels })).toEqual(['own 80']);
    expect(names({ labels, exposedPorts: [exposed(80)] }, { advertise: 'network' })).toEqual(['own 80']);
    expect(read({ labels, exposedPorts: [] })).toMatchObject({
      services: [],
      problems: [expect.stringContaining('has no published port') as string],
    });
    expect(read({ labels, exposedPorts: [published(80), published(81)] })).toMatchObject({
      services: [],
      problems: [expect.stringContaining('has several ports: set the label zkd.port') as string],
    });
  });

  it('are reported and ignored if they are invalid', () => {
    const labels = { 'zkd.port': '0', 'zkd.weight': '-1', 'zkd.health': 'maybe', 'zkd.payload': 'xml' };
    const { services, problems } = read({ labels });
    expect(services).toMatchObject([{ service: 'web', weight: 1, payload: 'none' }]);
    expect(problems).toEqual([
      'label zkd.port=0 is ignored: it must be a number from 1 to 65535, or none',
      'label zkd.weight=-1 is ignored: it must be a number of at least 0',
      'label zkd.health=maybe is ignored: it must be required or ignore',
      'label zkd.payload=xml is ignored: it must be none or spring',
    ]);
  });
});
