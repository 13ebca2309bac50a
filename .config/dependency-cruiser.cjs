/**
 * Enforces the import rules of docs/development/architecture.md, forbids cycles, and limits which files may import a
 * library.
 */
const { readdirSync } = require('node:fs');
const { join } = require('node:path');

/**
 * The layers in each folder, from the top down. Code may import only downwards. Names that share a layer are separated
 * by `|`, and do not import each other.
 */
const LAYERS = {
  src: [
    'commands|helpers|hooks',
    'ui',
    'cli',
    'operations',
    'services',
    'cluster',
    'servers',
    'znodes',
    'action-context.ts',
    'engine|zookeeper',
    'applications',
    'runtime',
  ],
  'src/operations': ['runbook', 'backup|disk|doctor|history', 'data|top'],
  'src/services': ['compose', 'status', 'deployment', 'recipes', 'configuration', 'serving', 'balancer', 'registry'],
  'src/services/balancer': ['haproxy', 'servers', 'model'],
  'src/services/compose': ['status', 'down|up', 'replicas|zookeeper', 'project'],
  'src/services/configuration': ['delivery', 'files', 'templates', 'formats', 'store'],
  'src/services/recipes': ['hold', 'inspect'],
  'src/services/registry': ['detached|replicas', 'agent', 'records', 'ownership'],
  'src/cluster': [
    'drill',
    'faults',
    'actions',
    'logs',
    'apply',
    'gather',
    'plan',
    'placement',
    'member',
    'health',
    'observe',
    'topology',
    'model',
  ],
  'src/servers': [
    'log-streams',
    'client-log|health|remotes|sessions',
    'copies|member-lists',
    'connection',
    'containers|kubernetes',
    'images|server-log',
    'access',
  ],
  'src/servers/health': ['external', 'checks', 'problems', 'probes'],
  'src/znodes': ['transfer', 'watch', 'spool', 'tree'],
  'src/engine': ['images', 'swarm', 'docker'],
  'src/zookeeper': ['npm-client', 'session', 'kerberos|protocol'],
  'src/runtime': ['watchdog', 'process', 'streams', 'async', 'text'],
};
/** The folders that only hold modules. */
const GROUPS = ['src/operations', 'src/services', 'src/servers'];

const namesIn = (layers) => layers.flatMap((layer) => layer.split('|'));
const MODULES = [
  ...GROUPS.flatMap((group) => namesIn(LAYERS[group]).map((name) => `${group}/${name}`)),
  ...['src/cluster', 'src/znodes', 'src/engine', 'src/zookeeper', 'src/applications'],
];

// No rule would apply to a new folder.
for (const parent of ['src', ...GROUPS]) {
  const entries = readdirSync(join(__dirname, '..', parent), { withFileTypes: true });
  const unlisted = entries.find((entry) => entry.isDirectory() && !namesIn(LAYERS[parent]).includes(entry.name));
  if (unlisted) throw new Error(`Add ${parent}/${unlisted.name} to LAYERS in .config/dependency-cruiser.cjs.`);
}

const importOnlyDownwards = Object.entries(LAYERS).flatMap(([parent, layers]) =>
  layers.map((layer, index) => ({
    name: 'import-only-downwards',
    severity: 'error',
    from: { path: `^${parent}/(${layer})(/|$)` },
    to: { path: `^${parent}/(${layers.slice(0, index + 1).join('|')})(/|$)`, pathNot: `^${parent}/$1/` },
  })),
);

/** No index exports these labels, so that a rule can limit who imports them. */
const OWNER_LABELS = '^src/cluster/model/owner-labels\\.ts$';

const importOnlyIndexes = MODULES.map((folder) => ({
  name: 'import-only-indexes',
  comment: 'code outside a module imports it through an index.ts',
  severity: 'error',
  // An index would bring Node's modules into the browser, and slow the start of the entry points.
  from: { path: '^src/[^/]+/', pathNot: [`^${folder}/`, '^src/ui/page/', '^src/helpers/'] },
  to: { path: `^${folder}/`, pathNot: ['/index\\.ts$', OWNER_LABELS] },
}));

const only = (library, file) => ({
  name: `only-${library}`,
  comment: `${library} has one importer, so that it can be replaced and loads late`,
  severity: 'error',
  from: { path: '^src', pathNot: file },
  to: { path: `node_modules/${library}/` },
});

module.exports = {
  forbidden: [
    ...importOnlyDownwards,
    ...importOnlyIndexes,
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'no-orphans',
      severity: 'error',
      from: { orphan: true, pathNot: ['^src/commands/', '^src/hooks/', '\\.d\\.ts$'] },
      to: {},
    },
    {
      name: 'errors-import-nothing',
      severity: 'error',
      from: { path: '^src/(errors|exit-codes|reasons)' },
      to: { path: '^src/', pathNot: '^src/(exit-codes|reasons|runtime/text/(suggestion|credentials))' },
    },
    {
      name: 'doctor-knows-no-engine',
      comment: 'the doctor reads a server through ServerAccess; oxlint.json also forbids the methods of the engine',
      severity: 'error',
      from: { path: '^src/operations/doctor/' },
      to: { path: '^src/engine/' },
    },
    {
      name: 'doctor-examines-without-checks',
      comment: 'examine/ reads the facts, and checks/ decides what they mean',
      severity: 'error',
      from: { path: '^src/operations/doctor/examine/' },
      to: { path: '^src/operations/doctor/(checks|causes|conclusion)/' },
    },
    {
      name: 'only-ownership-reads-owner-labels',
      comment: 'use readOwner and ownerLabels; cluster/ lies below them, and cleans up after an ensemble by itself',
      severity: 'error',
      from: {
        path: '^src',
        pathNot: [
          '^src/services/registry/ownership/',
          '^src/cluster/(observe/app-containers|actions/lifecycle/run-(dependents|volumes))\\.ts$',
        ],
      },
      to: { path: OWNER_LABELS },
    },
    only('dockerode', '^src/engine/docker/client\\.ts$'),
    only('zookeeper', '^src/zookeeper/npm-client/'),
    only('@peculiar/x509', '^src/cluster/member/certificates\\.ts$'),
    only('node-forge', '^src/servers/connection/pkcs12\\.ts$'),
    only('koffi', '^src/(zookeeper/kerberos/gssapi|runtime/streams/pipe-state)\\.ts$'),
    only('chalk', '^src/cli/terminal/style\\.ts$'),
    only('cli-table3', '^src/cli/terminal/table\\.ts$'),
    only('string-width', '^src/cli/terminal/text-width\\.ts$'),
    only('inquirer', '^src/cli/terminal/prompt\\.ts$'),
    only('log-update', '^src/cli/terminal/redraw\\.ts$'),
    only('execa', '^src/runtime/'),
    only('handlebars', '^src/services/configuration/templates/template-engine\\.ts$'),
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'require', 'node', 'default', 'types'],
    },
  },
};
