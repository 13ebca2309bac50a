import { describe, expect, it } from 'vitest';
import { formatConfiguration, reloadRelevantPart } from '../../../../src/services/balancer/haproxy/configuration.js';
import { findCustomLineError, parseCustomLines } from '../../../../src/services/balancer/model/custom-lines.js';
import { DEFAULTS, readLiveSettings } from '../../../../src/services/balancer/model/settings.js';

const FILE = `# ours
defaults
  timeout client 5m

backend # the servers
  server sorry 10.0.0.9:80 backup
frontend\r
  http-request deny if { path /admin }\r
`;
const configure = (file: string): string =>
  formatConfiguration({ ...DEFAULTS, furtherLines: parseCustomLines(file) }, [null]);

describe('custom lines for HAProxy', () => {
  it('are at the end of their sections, and before the servers', () => {
    const text = configure(FILE);
    expect(text).toContain('# line 3\n  timeout client 5m\nfrontend service\n');
    expect(text).toMatch(/default_backend \S+\n# line 8\n {2}http-request deny if { path \/admin }\n {2}use_backend /);
    expect(text).toContain('# line 6\n  server sorry 10.0.0.9:80 backup\n  server-template s ');
    expect(readLiveSettings(text).furtherLines).toHaveLength(3);
  });

  it('may be global, and are then stored where earlier releases ignore them', () => {
    const file = `${FILE}global\n  tune.bufsize 65536\n`;
    const text = configure(file);
    expect(text).toContain('# line 10\n  tune.bufsize 65536\ndefaults\n');
    expect(readLiveSettings(text)).toEqual({ ...DEFAULTS, furtherLines: parseCustomLines(file) });
    expect(text).toContain('"globalLines":[{"section":"global","number":10,');
    expect(text.match(/"section":"global"/g)).toHaveLength(1);
  });

  it('need a reload, unless only their line numbers have changed', () => {
    expect(reloadRelevantPart(configure(`\n${FILE}`))).toBe(reloadRelevantPart(configure(FILE)));
    expect(reloadRelevantPart(configure(FILE.replace('10.0.0.9', '10.0.0.8')))).not.toBe(
      reloadRelevantPart(configure(FILE)),
    );
  });

  it.each([
    [
      'timeout client 5m',
      'Line 1 of the --haproxy-config file: lines can be added only below the section names "global", "defaults", "frontend" and "backend"',
    ],
    ['global\n  chroot /var/lib/haproxy', 'Line 2 of the --haproxy-config file: remove "chroot"'],
    ['frontend\nlisten\n', 'Line 2 of the --haproxy-config file: lines can be added only'],
    ['\nbackend web\n', 'Line 2 of the --haproxy-config file: write "backend" without a name'],
    ['backend\nserver s1 10.0.0.1:80', 'Line 2 of the --haproxy-config file: the server name "s1" is reserved'],
  ])('are rejected if zkd knows that they cannot work: %j', (file, message) => {
    expect(() => parseCustomLines(file)).toThrow(message);
  });

  it('are identified by their line number if HAProxy rejects one', () => {
    const text = configure(FILE);
    const alertFor = (line: string): string =>
      `[NOTICE] (9) : x\n[ALERT]    (9) : config : parsing [/zkd/haproxy.cfg.next:${text.split('\n').indexOf(line) + 1}] : it is wrong.`;
    expect(findCustomLineError(alertFor('  timeout client 5m'), text)).toMatchObject({
      code: 'usage',
      message: 'Line 3 of the --haproxy-config file: it is wrong.',
    });
    expect(findCustomLineError(alertFor('  mode http'), text)).toBeUndefined();
    expect(findCustomLineError("[ALERT] (9) : config : Proxy 'x': nobody is called 'sorry'.", text)).toMatchObject({
      message: "Line 6 of the --haproxy-config file: Proxy 'x': nobody is called 'sorry'.",
    });
    expect(findCustomLineError('[ALERT] something else', text)).toBeUndefined();
  });
});
