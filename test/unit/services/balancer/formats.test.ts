import { describe, expect, it } from 'vitest';
import { parseChecks } from '../../../../src/services/balancer/haproxy/checks.js';
import { formatConfiguration, reloadRelevantPart } from '../../../../src/services/balancer/haproxy/configuration.js';
import { parseContainerName } from '../../../../src/services/balancer/model/names.js';
import { balancerNameOf } from '../../../../src/services/registry/index.js';
import { slotsMatch, parseMaster, parseSlots } from '../../../../src/services/balancer/haproxy/running.js';
import { hostNamesOf, toServers } from '../../../../src/services/balancer/servers/servers.js';
import {
  balancerLabels,
  DEFAULTS,
  formatPublication,
  liveSettingsLine,
  parseCheckPath,
  parsePublication,
  type Publication,
  readCreationSettings,
  readLiveSettings,
  type CreationSettings,
} from '../../../../src/services/balancer/model/settings.js';
import type { AddressedRegistration } from '../../../../src/services/registry/index.js';

const lines = (text: string): string[] => text.split('\n').map((line) => line.trim());

describe("HAProxy's configuration", () => {
  const slots = [
    { address: '10.0.0.1', port: 80, weight: 2 },
    null,
    null,
    { address: '2001:db8::1', port: 81, weight: 1 },
    null,
  ];

  it('has a server in each used slot, and templates for the free ones', () => {
    expect(lines(formatConfiguration(DEFAULTS, slots)).filter((line) => /^server/.test(line))).toEqual([
      'server s1 10.0.0.1:80 weight 2',
      'server-template s 2-3 127.0.0.1:9 disabled',
      'server s4 [2001:db8::1]:81 weight 1',
      'server-template s 5-5 127.0.0.1:9 disabled',
      'server worker unix@/zkd/handover.sock send-proxy-v2',
    ]);
  });

  it('keeps connections open in a reload, and retries only safe requests', () => {
    const text = lines(formatConfiguration(DEFAULTS, slots));
    for (const line of [
      'hard-stop-after 600000ms',
      'timeout server 600000ms',
      'option idle-close-on-response',
      'option redispatch 1',
      'retry-on conn-failure empty-response',
      'http-request disable-l7-retry unless METH_GET',
    ]) {
      expect(text).toContain(line);
    }
  });

  it('has no HTTP options in TCP mode', () => {
    const text = formatConfiguration({ ...DEFAULTS, mode: 'tcp' }, slots);
    expect(text).toContain('mode tcp');
    expect(text).not.toMatch(/http-|retry-on|idle-close/);
  });

  it('has an HTTP health check only with a check path', () => {
    expect(formatConfiguration({ ...DEFAULTS, checkPath: '/health' }, slots)).toContain(
      'http-check send meth GET uri /health ',
    );
    expect(formatConfiguration(DEFAULTS, slots)).not.toContain('httpchk');
  });

  it("passes the client's address to the servers", () => {
    expect(lines(formatConfiguration(DEFAULTS, slots))).toContain('option forwardfor');
    const behind = formatConfiguration({ ...DEFAULTS, mode: 'tcp', proxyProtocol: true }, slots);
    expect(behind).toMatch(/^ {2}default-server .* send-proxy-v2$/m);
    expect(behind).not.toContain('forwardfor');
  });

  it('serves TLS with a certificate, and passes the scheme to the servers', () => {
    const certificate = { file: `certificate-${'a'.repeat(16)}.pem`, names: ['a'], expiresAt: '2030-01-01T00:00:00Z' };
    const text = formatConfiguration({ ...DEFAULTS, certificate }, slots);
    expect(text).toContain(`bind :8080 ssl crt /zkd/${certificate.file} alpn http/1.1\n`);
    expect(text).toContain('http-request set-header X-Forwarded-Proto https\n');
    expect(readLiveSettings(text)).toEqual({ ...DEFAULTS, certificate });
    const file = '../haproxy.cfg';
    expect(readLiveSettings(liveSettingsLine({ ...DEFAULTS, certificate: { ...certificate, file } }))).toEqual(
      DEFAULTS,
    );
    // Earlier versions of zkd would drop the certificate, so they must not find the servers.
    expect(text).not.toMatch(/^backend servers$/m);
    expect(formatConfiguration(DEFAULTS, slots)).toMatch(/^backend servers$/m);
  });

  it('sends a client to the same server with --sticky', () => {
    expect(formatConfiguration({ ...DEFAULTS, sticky: true }, slots)).toMatch(/^ {2}cookie ZKD-\w{8} .* dynamic$/m);
    expect(formatConfiguration({ ...DEFAULTS, mode: 'tcp', sticky: true }, slots)).toContain(
      'balance source\n  hash-type consistent\n',
    );
    const cookieFor = (service: string): string | undefined =>
      /cookie (\S+)/.exec(formatConfiguration({ ...DEFAULTS, sticky: true }, slots, service))?.[1];
    expect(cookieFor('shop')).not.toBe(cookieFor('pay'));
    expect(formatConfiguration(DEFAULTS, slots)).not.toMatch(/cookie|balance source/);
  });

  it('stores the settings', () => {
    const settings = {
      mode: 'tcp' as const,
      checkPath: '/a?b=c',
      checkHost: 'a',
      checkStatus: '200',
      holdMs: 5,
      slots: 5,
      requestTimeoutMs: 1,
      sticky: true,
      proxyProtocol: true,
      certificate: null,
      furtherLines: [],
    } as const;
    expect(readLiveSettings(formatConfiguration(settings, slots))).toEqual(settings);
    expect(readLiveSettings('')).toEqual(DEFAULTS);
    expect(readLiveSettings('# zkd {"mode":1,"slots":-1,"holdMs":"x","checkPath":5}')).toEqual(DEFAULTS);
    expect(readLiveSettings('# zkd [')).toEqual(DEFAULTS);
  });

  it('needs no reload merely because an earlier release wrote it without the handover', () => {
    const text = formatConfiguration(DEFAULTS, slots);
    const earlier = text.replace(/.*stopping.*\n/, '').replace(/# Workers from before[^]*/, '');
    expect(earlier).not.toContain('current-worker');
    expect(reloadRelevantPart(earlier)).toBe(reloadRelevantPart(text));
  });

  it('needs no reload if only the servers change', () => {
    const shape = reloadRelevantPart(formatConfiguration(DEFAULTS, slots));
    expect(reloadRelevantPart(formatConfiguration({ ...DEFAULTS, holdMs: 1 }, [null]))).toBe(shape);
    expect(reloadRelevantPart(formatConfiguration({ ...DEFAULTS, mode: 'tcp' }, slots))).not.toBe(shape);
  });
});

describe("HAProxy's output", () => {
  const ROW = (name: string, address: string, state: number, admin: number, weight: number, port: number): string =>
    `3 servers 1 ${name} ${address} ${state} ${admin} ${weight} 1 43 7 0 0 7 0 0 0 - ${port} - 0 0 - - 0`;
  const HEAD =
    '1\n# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_uweight srv_iweight srv_time_since_last_change\n';

  it('is parsed into slots, in order', () => {
    // This is the output of 2.6.12. A server that was disabled in the configuration and is now ready has the state 4.
    const text = `${HEAD}${ROW('s10', '127.0.0.1', 0, 5, 1, 9)}\n${[2, 3, 4, 5, 6, 7, 8, 9].map((n) => ROW(`s${n}`, '127.0.0.1', 0, 5, 1, 9)).join('\n')}\n${ROW('s1', '10.1.2.3', 2, 4, 7, 81)}\n\n`;
    const slots = parseSlots(text) ?? [];
    expect(slots.map(({ name }) => name)).toEqual(['s1', 's2', 's3', 's4', 's5', 's6', 's7', 's8', 's9', 's10']);
    expect(slots[0]).toMatchObject({ name: 's1', address: '10.1.2.3', port: 81, weight: 7, isUsed: true, isUp: true });
    expect(slots[1]).toMatchObject({ isUsed: false, isUp: false });
    expect(
      slotsMatch(slots, [{ address: '10.1.2.3', port: 81, weight: 7 }, ...Array.from({ length: 9 }, () => null)]),
    ).toBe(true);
    expect(
      slotsMatch(slots, [{ address: '10.1.2.3', port: 81, weight: 8 }, ...Array.from({ length: 9 }, () => null)]),
    ).toBe(false);
  });

  it('does not show a server as up while it is being put into its slot', () => {
    expect(parseSlots(`${HEAD}${ROW('s1', '10.1.2.3', 2, 4, 0, 81)}\n`)).toMatchObject([{ isUsed: true, isUp: false }]);
  });

  it("yields no slots if it does not contain zkd's backend", () => {
    expect(parseSlots("Can't find backend.\n\n")).toBeUndefined();
    expect(parseSlots('')).toBeUndefined();
    expect(parseSlots(`${HEAD}${ROW('s2', '10.1.2.3', 2, 0, 1, 80)}\n`)).toBeUndefined();
  });

  it('is parsed into the results of the health checks', () => {
    const csv = `# pxname,svname,status,check_status,check_code,last_chk,check_desc,addr,
service,FRONTEND,OPEN,,,,,,
servers,s1,DOWN,* L7STS,404,"Not ""here"", sorry",Layer7 wrong status,10.0.0.1:80,
servers,s2,MAINT,,,,,127.0.0.1:9,
servers,sorry,UP,L4OK,,,Layer4 check passed,10.0.0.3:80,
servers,BACKEND,UP,,,,,,
`;
    expect(parseChecks(csv)).toEqual([
      {
        server: '10.0.0.1:80',
        status: 'L7STS',
        code: 404,
        reason: 'Layer7 wrong status: Not "here", sorry',
      },
    ]);
    expect(parseChecks('')).toEqual([]);
  });

  it("is parsed into the master's generation and the current worker", () => {
    const head = '#<PID>          <type>          <reloads>       <uptime>        <version>      \n';
    const fresh = `${head}1               master          3 [failed: 0]   0d00h00m46s     2.6.12\n# workers\n127             worker          0               0d00h00m00s     2.6.12\n# old workers\n86              worker          1               0d00h00m09s     2.6.12\n# programs\n\n`;
    expect(parseMaster(fresh)).toEqual({ reloads: 3, failed: 0, worker: 127, isFresh: true });
    const failed = `${head}1               master          4 [failed: 1]   0d00h01m07s     2.6.12\n# workers\n127             worker          1               0d00h00m21s     2.6.12\n# programs\n\n`;
    expect(parseMaster(failed)).toEqual({ reloads: 4, failed: 1, worker: 127, isFresh: false });
    const none = `${head}1               master          4 [failed: 1]   0d00h01m07s     2.6.12\n# workers\n# old workers\n86              worker          1               0d00h00m09s     2.6.12\n# programs\n\n`;
    expect(parseMaster(none)).toMatchObject({ worker: null });
    expect(parseMaster('')).toBeUndefined();
  });
});

describe('servers', () => {
  const instance = (address: string, port = 80, weight = 1) => ({ address, port, weight }) as AddressedRegistration;

  it('are the instances without duplicates, sorted by address and port', () => {
    expect(toServers([instance('10.0.0.2', 80, 3), instance('10.0.0.1'), instance('10.0.0.2', 80, 5)]).servers).toEqual(
      [
        { address: '10.0.0.1', port: 80, weight: 1 },
        { address: '10.0.0.2', port: 80, weight: 3 },
      ],
    );
    expect(toServers([])).toEqual({ servers: [], leftOut: [] });
  });

  it("exclude invalid addresses, and those of HAProxy's own container", () => {
    const wrong = [
      instance('127.0.0.1', 8080),
      instance('::1'),
      instance('0.0.0.0'),
      instance('::'),
      instance('db.local'),
      instance('10.0.0.1', 0),
      instance('::ffff:127.0.0.1'),
      instance('::1.2.3.4'),
      instance('fe80::1%eth0'),
      instance('10.0.0.1\n'),
    ];
    expect(toServers(wrong)).toEqual({
      servers: [],
      leftOut: [
        ...['127.0.0.1:8080', '::1:80', '0.0.0.0:80', ':::80', 'db.local:80', '10.0.0.1:0'],
        ...['::ffff:127.0.0.1:80', '::1.2.3.4:80', 'fe80::1%eth0:80', '10.0.0.1\n:80'],
      ],
    });
  });

  it('use the addresses that were looked up for host names', () => {
    const instances = [
      instance('db.local'),
      instance('10.0.0.1'),
      instance('db.local\nother'),
      instance('$(id)'),
      instance(''),
    ];
    expect(hostNamesOf(instances)).toEqual(['db.local']);
    expect(toServers(instances, new Map([['db.local', '10.0.0.9']])).servers.map(({ address }) => address)).toEqual([
      '10.0.0.1',
      '10.0.0.9',
    ]);
  });

  it('have their IPv6 addresses as HAProxy prints them', () => {
    const addresses = ['2001:DB8:0::1', '::FFFF:10.0.0.1'].map(
      (address) => toServers([instance(address)]).servers[0]?.address,
    );
    expect(addresses).toEqual(['2001:db8::1', '10.0.0.1']);
  });

  it('keep weights that HAProxy accepts, and otherwise scale them in proportion', () => {
    const weights = (...given: number[]) =>
      toServers(given.map((weight, index) => instance(`10.0.0.${index}`, 80, weight))).servers.map(
        ({ weight }) => weight,
      );
    expect(weights(1, 2, 256)).toEqual([1, 2, 256]);
    expect(weights(0.5, 1)).toEqual([128, 256]);
    expect(weights(1000, 10)).toEqual([256, 3]);
    expect(weights(1e-9, 1)).toEqual([1, 256]);
    expect(weights(1e308, 1e308, 1)).toEqual([256, 256, 1]);
  });
});

describe('settings of a balancer', () => {
  it.each([
    ['8080', '127.0.0.1:8080'],
    ['0.0.0.0:80', '0.0.0.0:80'],
    ['[::1]:80', '[::1]:80'],
  ])('parse the publication %s as %s', (input, published) => {
    expect(formatPublication(parsePublication(input) as Publication)).toBe(published);
  });

  it.each([
    '',
    '0',
    '70000',
    'localhost:80',
    '::1:80',
    '1.2.3:80',
    '127.0.0.1:',
    '127.0.0.1',
    '[127.0.0.1]:80',
    '80:80',
  ])('reject the publication %j', (input) => {
    expect(() => parsePublication(input)).toThrow(/^Cannot publish ".*": use PORT/);
  });

  it('accept a URL path for the health check, and nothing that could inject configuration', () => {
    expect(parseCheckPath('/health?full=1')).toBe('/health?full=1');
    for (const input of ['health', '/a b', '/a\nb', '/"', "/'", '/#a', '/\\a', ''])
      expect(() => parseCheckPath(input)).toThrow(/^Path ".*" is not valid/);
  });

  it('are stored in labels, and labels in another format are not read', () => {
    const creation: CreationSettings = {
      service: 'web',
      registry: { id: 'a', cluster: 'zk', connect: null, root: '/docker' },
      publish: { address: '127.0.0.1', port: 80 },
      network: 'zkd-zk',
      image: 'haproxy:2.6',
    };
    const labels = balancerLabels(creation);
    expect(Object.keys(labels).sort()).toEqual(['zkd.balancer', 'zkd.role', 'zkd.schema']);
    expect(readCreationSettings({ labels })).toEqual(creation);
    const ofProject = balancerLabels({ ...creation, project: 'shop' });
    expect([labels['zkd.schema'], ofProject['zkd.schema']]).toEqual(['1', '2']);
    expect(readCreationSettings({ labels: ofProject })).toEqual({ ...creation, project: 'shop' });
    const otherLabels: Record<string, string>[] = [
      { 'zkd.schema': '3' },
      { 'zkd.role': 'participant' },
      { 'zkd.balancer': '{}' },
      { 'zkd.balancer': 'x' },
      { 'zkd.balancer': 'null' },
    ];
    for (const other of otherLabels) {
      expect(readCreationSettings({ labels: { ...labels, ...other } })).toBeUndefined();
    }
  });

  it('derive a valid container name from any service name', () => {
    expect(balancerNameOf('web')).toBe('zkd-lb-web');
    const odd = ['a/b', 'a b', 'ä', 'x'.repeat(200), '..'];
    for (const service of odd) expect(parseContainerName(balancerNameOf(service))).toMatch(/^zkd-lb-/);
    expect(new Set(['a/b', 'a b', 'a-b'].map(balancerNameOf)).size).toBe(3);
    expect(() => parseContainerName('a b')).toThrow(/^Container name "a b" is not valid/);
  });
});
