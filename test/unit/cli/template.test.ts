import { describe, expect, it } from 'vitest';
import { compileTemplate, type CompiledTemplate } from '../../../src/cli/output/template/compile.js';
import { PLAIN_STYLE } from '../../../src/cli/terminal/style.js';

const ROW = {
  id: 'web-1',
  port: 80,
  session: null,
  drained: false,
  registeredAt: new Date(0),
  tags: ['blue', 'eu'],
  metadata: { zone: 'a', 'team-name': 'shop' },
  container: { name: 'web-1', health: null },
};

const compile = (text: string, command = 'containers ls'): CompiledTemplate =>
  compileTemplate(text, { command, isChanging: false, isStream: false });

const render = (text: string, containers: readonly object[] = [ROW]): string[] =>
  [...compile(text).render({ containers }, { style: PLAIN_STYLE, width: Infinity })].flat();

describe('a template', () => {
  it.each([
    ['{{.id}} {{.Id}} {{.ID}}', 'web-1 web-1 web-1'],
    ['{{ .Port }}/{{.Drained}}', '80/false'],
    ['{{.Container.Name}}', 'web-1'],
    ['{{.RegisteredAt}}', '1970-01-01T00:00:00.000Z'],
    ['{{.Tags}}', 'blue,eu'],
    ['{{.Container}}', '{"name":"web-1","health":null}'],
    ['{{json .Tags}} {{ json  .Id }} {{json .Session}} {{json .Problem}}', '["blue","eu"] "web-1" null null'],
    ['{"port":{{json .Port}}}', '{"port":80}'],
    ['{{json .}}', JSON.stringify(ROW)],
    ['{{.Id}}\\t{{.Port}}', 'web-1\t80'],
    ['{{.METADATA.zone}} {{.Metadata.team-name}}', 'a shop'],
    ['[{{.Metadata.Zone}}{{.Metadata.other}}{{.Metadata.constructor}}]', '[]'],
    ['[{{.Session}}{{.Problem}}{{.Container.Health}}]', '[]'],
    ['tables: {{.Id}}', 'tables: web-1'],
  ])('%s prints %s', (text, line) => {
    expect(render(text)).toEqual([line]);
  });

  it('starts a line at \\n', () => {
    expect(render('{{.Id}}\\n{{.Port}}')).toEqual(['web-1', '80']);
  });

  it('prints nothing for a field of a null object', () => {
    expect(render('{{.Container.Name}}', [{ container: null }])).toEqual(['']);
  });

  it('escapes values, so that they add no line, column or terminal sequence', () => {
    const rows = [{ id: 'a\nb\t\u001b[2J\\n{{.Port}}', tags: ['\u202e'] }];
    const escaped = String.raw`a\u000ab\u0009\u001b[2J\n{{.Port}} \u202e`;
    expect(render('{{.Id}} {{.Tags}}', rows)).toEqual([escaped]);
    expect(render('table {{.Id}} {{.Tags}}', rows)).toEqual(['ID TAGS', escaped]);
  });

  it.each(['{{json .Id}}', 'table {{json .Id}}'])('%s is not escaped again', (text) => {
    const id = 'a\n"\\\t\u009b\u2028';
    const line = render(text, [{ id }]).at(-1) ?? '';
    expect(line).toMatch(/^[ -~]+$/);
    expect(JSON.parse(line)).toBe(id);
  });

  it('keeps 64-bit numbers exact', () => {
    const rows = [{ session: '0xff00553d06200041', metadata: { id: '9223372036854775807' }, port: 2 ** 53 - 1 }];
    expect(render('{{.Session}} {{.Metadata.id}} {{json .Metadata}} {{.Port}}', rows)).toEqual([
      '0xff00553d06200041 9223372036854775807 {"id":"9223372036854775807"} 9007199254740991',
    ]);
  });

  it.each([
    '{{range .Tags}}{{.}}{{end}}',
    '{{if .Stale}}x{{end}}',
    '{{.Id | upper}}',
    '{{index .Metadata "zone"}}',
    '{{- .Id}}',
    '{{json}}',
    '{{Id}}',
    '{{.Id.}}',
    '{{}}',
    '{{.Tags.Name}}',
  ])('%s is a usage error that suggests jq', (text) => {
    const suggestions = ['Use --json, and filter it with jq'];
    expect(() => compile(text)).toThrow(expect.objectContaining({ code: 'usage', suggestions }));
  });

  it.each(['{{.Id', '{{.Metadata.zone.name}}', '{{.constructor}}'])('%s is a usage error', (text) => {
    expect(() => compile(text)).toThrow(expect.objectContaining({ code: 'usage' }));
  });

  it('lists the fields of the object that lacks a nested field', () => {
    expect(() => compile('{{.Container.Pid}}')).toThrow('The fields of .container are: id, name, image');
  });

  it.each([
    ['containers ls', '{{.Names}}', '{{.name}} or {{.container.name}}'],
    ['containers ls', '{{.Config.Image}}', '{{.container.image}}'],
    ['containers ls', '{{.NetworkSettings.IPAddress}}', '{{.address}}'],
    ['containers ls', '{{.Port.Number}}', '{{.port}}'],
    ['containers ls', '{{.Contianer}}', '{{.container}}'],
    ['cluster ls', '{{.ConnectString}}', '{{.connect}}'],
    ['cluster ps', '{{.Names}}', '{{.container}}'],
    ['cluster ps', '{{.State.Status}}', '{{.state}}'],
    ['znode stat', '{{.Version}}', '{{.stat.version}}'],
  ])('of %s with %s gets the suggestion %s', (command, text, guess) => {
    expect(() => compile(text, command)).toThrow(expect.objectContaining({ suggestions: [`Did you mean ${guess}?`] }));
  });
});

describe('a template with the prefix "table"', () => {
  it('aligns the columns below the names of their fields', () => {
    expect(render('table {{.Id}}:{{.Port}}\\t{{.Container.Health}}\\t{{.RegisteredAt}}')).toEqual([
      'ID:PORT   HEALTH  REGISTERED AT',
      'web-1:80          1970-01-01T00:00:00.000Z',
    ]);
  });

  it('prints only the header for an empty list', () => {
    expect(render('table {{.Id}}\\t{{.Port}}', [])).toEqual(['ID  PORT']);
  });

  it('can have several lines for a row', () => {
    expect(render('table {{.Id}}\\n{{.Port}}\\t{{.Tags}}')).toEqual(['ID', 'PORT   TAGS', 'web-1', '80     blue,eu']);
  });
});
