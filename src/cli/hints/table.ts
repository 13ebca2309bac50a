/**
 * The hints for users who enter a command, flag or argument of docker, zkCli.sh or another tool. A hint is only a
 * suggestion in an error; zkd never accepts such input as an alias. Hints contain placeholders instead of the user's
 * values, which may be secrets.
 */

/** The command that has failed. */
export interface FailedCommand {
  /** The name of the command, such as `cluster up`. */
  readonly name: string;
  /** The long names of its flags. */
  readonly flags: readonly string[];
}

type Scope = (command: FailedCommand) => boolean;

export interface CommandHint {
  /** The unknown commands that this hint is for. Case is ignored. */
  readonly words: readonly string[];
  /** The topics in which the hint applies; '' is the top level. */
  readonly topics: readonly string[];
  readonly suggestions: readonly string[];
}

export interface FlagHint {
  readonly flags: readonly string[];
  readonly appliesTo: Scope;
  readonly suggest: (flag: string) => string;
}

export interface ArgumentHint {
  readonly pattern: RegExp;
  readonly appliesTo: Scope;
  readonly suggestion: string;
}

/** Returns a function that builds a hint for these topics. `words` are separated by spaces. */
const hintsFor =
  (...topics: string[]) =>
  (words: string, ...suggestions: string[]): CommandHint => ({ words: words.split(' '), topics, suggestions });

const topLevel = hintsFor('');
const zkCli = hintsFor('', 'znode');
const ensemble = hintsFor('', 'cluster');

/**
 * Returns a hint for each four-letter word. Each hint lists the zkd command that sends the word, and then the
 * alternatives.
 */
const fourLetterWords = (words: string, ...alternatives: string[]): CommandHint[] =>
  words.split(' ').map((word) => ensemble(word, `zkd cluster query ${word}`, ...alternatives));

const USE_AUTH = 'set ZKD_AUTH=digest:USER:PASSWORD, or use --auth-file PATH';
const ZNODE_SHELL = 'For a prompt that accepts the commands of zkCli.sh: zkd znode shell';
const UPLOAD_FOLDER = 'To upload a folder: zkd znode import FOLDER PATH';
const DOWNLOAD_FOLDER = 'To download a tree as a folder: zkd znode export PATH --dir FOLDER';
const ADD_REMOTE = 'To give a ZooKeeper a name: zkd remote add NAME --connect HOST:PORT';
const SHELL = "Open ZooKeeper's own zkCli.sh in a member: zkd cluster shell";
const STATUS = ['zkd cluster status', 'For any other ZooKeeper: zkd cluster status --connect HOST:PORT'];
const COMPOSE = 'To give a compose project an ensemble (see docs/compose.md): zkd cluster up --alias zookeeper';

export const COMMAND_HINTS: readonly CommandHint[] = [
  topLevel('version -v -version', 'zkd --version', 'For the version of the servers: zkd cluster status'),
  topLevel(
    '-server --server connect',
    'Pass the servers to each command: zkd znode ls / --connect HOST:PORT',
    ZNODE_SHELL,
  ),
  topLevel('context contexts profile use', ADD_REMOTE, 'To use it: zkd znode ls / --cluster NAME'),
  hintsFor('remote')('use switch select', 'Pass --cluster NAME to each command, or set ZKD_CLUSTER=NAME'),
  topLevel('shell', ZNODE_SHELL, SHELL),
  topLevel('compose docker-compose', COMPOSE),

  zkCli('ls ls2', 'zkd znode ls PATH'),
  zkCli('get cat', 'zkd znode get PATH'),
  zkCli('set put', 'zkd znode set PATH DATA'),
  zkCli('create mkdir', 'zkd znode create PATH DATA'),
  zkCli('delete del', 'zkd znode rm PATH'),
  zkCli('deleteall rmr', 'zkd znode rm PATH --recursive'),
  zkCli('stat', 'zkd znode stat PATH'),
  zkCli('getAcl', 'zkd znode acl get PATH'),
  zkCli('setAcl', 'zkd znode acl set PATH ACL'),
  zkCli('addauth', `To authenticate a command, ${USE_AUTH}`, ZNODE_SHELL),
  zkCli('addWatch printwatches removewatches', 'zkd znode watch PATH'),
  zkCli('getEphemerals', 'zkd znode find PATH --kind ephemeral'),
  zkCli('getAllChildrenNumber', 'zkd znode du PATH --count'),
  zkCli('reconfig', 'To add or remove members: zkd cluster up NAME --size N'),
  zkCli('setquota', 'zkd znode quota set PATH --count N'),
  zkCli('listquota quota', 'zkd znode quota get PATH'),
  zkCli('delquota', 'zkd znode quota rm PATH'),
  zkCli('cd pwd whoami repl', ZNODE_SHELL),
  zkCli('sync', SHELL),
  hintsFor('znode')('config', 'zkd znode get /zookeeper/config'),
  hintsFor('', 'cluster', 'znode')('zkCli zkCli.sh cli zk-shell zk_shell', ZNODE_SHELL, SHELL),

  // zk_shell, zookeepercli, ClickHouse's client and Solr.
  zkCli('lsr', 'zkd znode ls PATH --recursive'),
  zkCli('creater', 'zkd znode create PATH DATA --parents'),
  zkCli('grep igrep search', 'zkd znode find PATH --data REGEX --lines'),
  zkCli('mv mvr move rename', 'zkd znode mv FROM TO'),
  zkCli('upconfig upload', UPLOAD_FOLDER),
  zkCli('downconfig download', DOWNLOAD_FOLDER),

  // Four-letter words.
  ...fourLetterWords('ruok srvr stat isro', 'To check the health of the ensemble: zkd cluster status'),
  ...fourLetterWords('mntr', 'For the current load: zkd cluster top'),
  ...fourLetterWords('cons dump', 'For the sessions with their containers: zkd session ls'),
  ...fourLetterWords('wchs wchc wchp', 'For the watches of each session: zkd session ls --watches'),
  ...fourLetterWords('conf', 'For the settings of the ensemble: zkd cluster inspect'),
  ...fourLetterWords('crst dirs envi gtmk hash srst'),
  ensemble('4lw nc netcat', 'zkd cluster query WORD'),
  topLevel('top', 'zkd cluster top'),
  ensemble('stats monitor zktop', 'zkd cluster top'),
  ensemble('metrics', 'zkd cluster top', 'For Prometheus: zkd doctor --output prometheus'),

  hintsFor('cluster')('version', ...STATUS),
  hintsFor('cluster')('config describe settings', 'zkd cluster inspect'),
  hintsFor('cluster')('create', 'zkd cluster up NAME'),
  hintsFor('cluster')('delete destroy', 'zkd cluster down NAME'),
  hintsFor('cluster')('scale resize', 'zkd cluster up NAME --size N'),
];

const isCommand =
  (...names: string[]): Scope =>
  ({ name }) =>
    names.includes(name);

const hasFlag =
  (flag: string): Scope =>
  ({ flags }) =>
    flags.includes(flag);

const createsEnsemble = isCommand('cluster up', 'cluster run');
const isZnodeCommand: Scope = ({ name, flags }) => name.startsWith('znode ') && flags.includes('connect');
const isForManagedEnsembles: Scope = ({ name, flags }) => name.startsWith('cluster ') && !flags.includes('connect');

function instead(flags: string, appliesTo: Scope, advice: string): FlagHint {
  return { flags: flags.split(' '), appliesTo, suggest: (flag) => `Instead of ${flag}, ${advice}` };
}

function omit(flags: string, appliesTo: Scope, reason: string): FlagHint {
  return { flags: flags.split(' '), appliesTo, suggest: (flag) => `Omit ${flag}: ${reason}` };
}

/**
 * Builds the hint for a flag that must not simply be omitted, because the command would then work on other servers or
 * other data.
 */
function unsupported(flags: string, appliesTo: Scope, reason: string): FlagHint {
  return { flags: flags.split(' '), appliesTo, suggest: (flag) => `${flag} is not supported, because ${reason}` };
}

const SERVER_FLAGS = '-server --server --servers --zookeeper --host --connect';

/** The hints for unknown flags. For each flag, the first entry that applies is used. */
export const FLAG_HINTS: readonly FlagHint[] = [
  // docker run
  omit('-d --detach', createsEnsemble, 'members always run in the background'),
  omit('-d --detach', isCommand('containers run', 'lb up'), 'containers always run in the background'),
  instead('--name', createsEnsemble, 'pass the name as an argument: zkd cluster up NAME'),
  instead('-p --publish --port', createsEnsemble, 'use --client-port PORT; the other ports are not published'),
  instead('-p', isCommand('lb up'), 'use --publish 127.0.0.1:8080'),
  instead(
    '-e --env --env-file',
    createsEnsemble,
    'use --set KEY=VALUE for zoo.cfg, and --heap SIZE or --java-options OPTIONS for Java',
  ),
  unsupported(
    '-v --volume --mount',
    createsEnsemble,
    'zkd creates named volumes. To start with existing data: zkd cluster restore NAME --from-volume VOLUME',
  ),
  instead('-m', hasFlag('memory'), 'use --memory SIZE'),
  instead('-u', hasFlag('user'), 'use --user USER'),
  instead('--network-alias --net-alias --hostname', hasFlag('alias'), 'use --alias NAME'),
  instead('--net', hasFlag('network'), 'use --network NAME'),
  instead(
    '-i -t -it -ti -dit -itd --interactive --tty',
    createsEnsemble,
    'open zkCli.sh afterwards: zkd cluster shell',
  ),
  omit('-i -t -it -ti', isCommand('cluster shell'), 'the shell uses your terminal'),
  instead('--rm', createsEnsemble, 'use --ephemeral, or run an ensemble for one command: zkd cluster run -- COMMAND'),
  instead('--replicas --scale --nodes --members', hasFlag('size'), 'use --size N'),
  instead('--size --scale', hasFlag('replicas'), 'use --replicas N'),

  // Other commands of docker
  omit('-a --all', isCommand('cluster ps', 'cluster ls'), 'the list already includes stopped ones'),
  instead('-n', hasFlag('tail'), 'use --tail N'),
  instead('-t', hasFlag('timestamps'), 'use --timestamps'),
  instead('-f', hasFlag('force'), 'use --force'),
  instead('-v', hasFlag('volumes'), 'use --volumes'),

  // zkCli.sh
  instead(SERVER_FLAGS, hasFlag('connect'), 'use --connect HOST:PORT'),
  unsupported(
    `${SERVER_FLAGS} --kube`,
    isCommand('cluster restore'),
    'this command restores only into ensembles managed by zkd. To move the data of other servers into one, first back ' +
      'them up: zkd cluster backup FILE --connect HOST:PORT',
  ),
  unsupported(
    '-server --server --connect',
    isForManagedEnsembles,
    'this command works only on ensembles managed by zkd. To list them: zkd cluster ls',
  ),
  instead('--auth -u --user --password', hasFlag('auth-file'), USE_AUTH),
  instead('-s', isCommand('znode ls'), 'use --long, or run: zkd znode stat PATH'),
  instead('-s', isCommand('znode set'), 'run: zkd znode stat PATH'),
  instead('-n', isCommand('znode quota set'), 'use --count N'),
  instead('-b', isCommand('znode quota set'), 'use --bytes SIZE'),
  instead('-N', isCommand('znode quota set'), 'use --hard-count N'),
  instead('-B', isCommand('znode quota set'), 'use --hard-bytes SIZE'),
  instead('-w', isCommand('znode get', 'znode ls', 'znode stat'), 'run: zkd znode watch PATH'),
  instead('-f', isCommand('znode rm', 'config rm'), 'use --yes'),
  instead('-v', hasFlag('version'), 'use --version N'),
  instead('-c', isCommand('znode create'), 'use --container'),
  instead('-t', isCommand('znode create'), 'use --ttl DURATION'),

  // Commands for files
  omit(
    '-r -R --recursive',
    isCommand('znode cp', 'znode mv', 'znode import', 'znode export'),
    'this command always works on a whole tree',
  ),
  instead('-name -iname -regex', isCommand('znode find'), 'use --name REGEX'),
  instead('-maxdepth --maxdepth --max-depth', isCommand('znode find'), 'use --depth N'),
  instead('-mtime -mmin --mtime', isCommand('znode find'), 'use --older-than DURATION or --newer-than DURATION'),
  instead('-delete', isCommand('znode find'), 'use --delete'),
];

/** The hints for a second path, in commands that take one. */
export const EXTRA_PATH_HINTS: readonly ArgumentHint[] = [
  {
    pattern: /^\//,
    appliesTo: isCommand('znode get'),
    suggestion: 'To read all children of a znode: zkd znode ls PATH --data',
  },
  {
    pattern: /^\//,
    appliesTo: isCommand('znode rm'),
    suggestion: 'To remove several znodes: zkd znode find PATH --depth 1 --name REGEX --delete',
  },
];

/** The hints for rejected arguments. For each argument, the first entry that applies is used. */
export const ARGUMENT_HINTS: readonly ArgumentHint[] = [
  { pattern: /^[\w.]+=/, appliesTo: createsEnsemble, suggestion: 'Pass a zoo.cfg setting with --set KEY=VALUE' },
  { pattern: /compose[^/]*\.ya?ml$/, appliesTo: createsEnsemble, suggestion: COMPOSE },
  { pattern: /\.ya?ml$/, appliesTo: createsEnsemble, suggestion: 'Pass a settings file with --file zkd.yaml' },
  {
    pattern: /^(zookeeper|[a-z][\w.-]*([:/@][\w.-]+)+)$/,
    appliesTo: createsEnsemble,
    suggestion: 'Pass an image with --image REFERENCE; the argument is the name of the ensemble',
  },
  {
    pattern: /^[\w.-]+:\d+(,|$)/,
    appliesTo: isCommand('cluster status', 'cluster wait', 'cluster top', 'cluster query'),
    suggestion: 'Pass the addresses of servers with --connect HOST:PORT',
  },
  {
    pattern: /\.(log|txt|out|gz)(\.\d+)?$/,
    appliesTo: isCommand('doctor', 'cluster trace'),
    suggestion: 'Pass each saved log with its own --log FILE',
  },
  { pattern: /./, appliesTo: isCommand('doctor'), suggestion: 'Use --connect HOST:PORT or --cluster NAME' },
  {
    pattern: /^zk:\/\//,
    appliesTo: isCommand('znode cp', 'znode diff'),
    suggestion: 'Pass only the paths, and the servers with --connect HOST:PORT and --to-connect HOST:PORT',
  },
  {
    pattern: /^zk:\/\//,
    appliesTo: isZnodeCommand,
    suggestion: 'Pass only the path, and the servers with --connect HOST:PORT',
  },
  { pattern: /^(~|file:)/, appliesTo: isCommand('znode cp'), suggestion: UPLOAD_FOLDER },
  { pattern: /zkCli/, appliesTo: isCommand('cluster exec'), suggestion: SHELL },
  {
    pattern: /./,
    appliesTo: isCommand('cluster exec'),
    suggestion: 'Put the command after "--": zkd cluster exec NAME --member ID -- COMMAND',
  },
  {
    pattern: /^zkd-.+-\d+$/,
    appliesTo: hasFlag('cluster'),
    suggestion: "Pass the name of the ensemble, not that of a member's container: zkd cluster ls",
  },
];
