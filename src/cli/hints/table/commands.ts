/**
 * The commands that users know from docker, zkCli.sh and other tools. A command with exactly one meaning is a hidden
 * alias. It gets only a hint if it has two meanings, if its arguments mean something else in zkd, or if zkd would
 * destroy more than the original. Hints contain placeholders instead of the user's values, which may be secrets.
 */
import { manualPage } from '../../../runtime/manual.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';

/** Decides whether an alias applies, from the words between it and `--`, and from whether a command follows them. */
type Condition = (words: readonly string[], hasCommand?: boolean) => boolean;

export interface CommandAlias {
  /** The words that users enter, such as `leader get` or `cluster scale N`. Case is ignored. */
  readonly spelling: string;
  /** The words that replace them: a topic, or a command with or without flags. */
  readonly replacement: string;
  readonly appliesTo: Condition;
}

export interface CommandHint {
  /** The unknown commands that this hint is for. Case is ignored. */
  readonly words: readonly string[];
  /** The topics in which the hint applies; '' is the top level. */
  readonly topics: readonly string[];
  readonly suggestions: readonly string[];
}

/** The words of a spelling that stand for an argument. The replacement gets that argument in place of the same word. */
export const OPERANDS: ReadonlyMap<string, RegExp> = new Map(Object.entries({ NAME: /^\w/, N: /^\d+$/, PATH: /^\// }));

const isPath = (word = ''): boolean => word.startsWith('/');

const always: Condition = () => true;
const hasPath: Condition = (words) => words.some(isPath);
const startsWithPath: Condition = ([first]) => isPath(first);
const isOnlyPath: Condition = (words, hasCommand) => startsWithPath(words) && words.length === 1 && !hasCommand;
const startsWithArchive: Condition = ([first = '']) => /^[^-].*\.(tar\.gz|tgz)$/.test(first);
const hasNoArgument: Condition = ([first = '-']) => first.startsWith('-');
/** zkCli.sh rejects `/tables/$name` if the variable is empty, whereas zkd would ignore the trailing slash. */
const hasNoTrailingSlash: Condition = (words) => !words.some((word) => /^\/.*\/$/.test(word));
const hasExactPath: Condition = (words) => hasPath(words) && hasNoTrailingSlash(words);
const startsWithFaultTarget: Condition = ([first = '']) => ['leader', 'follower'].includes(first);
/** The short flags of grep, its escaped operators and its character classes mean something else in `znode find`. */
const startsWithPattern: Condition = (words) =>
  /^[^-/]/.test(words[0] ?? '') && !words.some((word) => /^-\w|\\[|(+?{<>]|\[\[:/.test(word));

const hasAnyFlag =
  (...flags: string[]): Condition =>
  (words) =>
    words.some((word) => flags.includes(word.split('=', 1)[0] ?? ''));

/** A second argument starts the user's command, which has flags of its own. */
const listens: Condition = (words) => {
  const operands = words.map((word, index) => !word.startsWith('-') && !words[index - 1]?.startsWith('-'));
  const commandIndex = operands.indexOf(true, operands.indexOf(true) + 1);
  return hasAnyFlag('-l', '--listen')(commandIndex === -1 ? words : words.slice(0, commandIndex));
};
const setsCount = hasAnyFlag('--replicas', '--size', '--observers');
const setsImage = hasAnyFlag('--image');

/** Returns a function that builds the aliases for these topics. `words` are separated by spaces. */
const aliasesIn =
  (...topics: string[]) =>
  (words: string, replacement: string, appliesTo: Condition = always): CommandAlias[] =>
    topics.flatMap((topic) =>
      words.split(' ').map((word) => ({ spelling: `${topic} ${word}`.trim(), replacement, appliesTo })),
    );

const topLevelAlias = aliasesIn('');
const ensembleAlias = aliasesIn('', 'cluster');
const zkCliAlias = aliasesIn('', 'znode');

/** Lets users omit the topic of these commands. */
const withoutTopic = (topic: string, verbs: string, appliesTo?: Condition): CommandAlias[] =>
  verbs.split(' ').flatMap((verb) => topLevelAlias(verb, `${topic} ${verb}`, appliesTo));

/** Lets users enter other verbs for the same command in each of these topics. */
const synonyms = (words: string, verb: string, topics: readonly string[]): CommandAlias[] =>
  topics.flatMap((topic) => aliasesIn(topic)(words, `${topic} ${verb}`));

/** On its own, a plural lists the things of its topic. */
const plural = (words: string, topic: string): CommandAlias[] =>
  topLevelAlias(words, `${topic} ls`, hasNoArgument).concat(topLevelAlias(words, topic));

const TOPICS_WITH_RM = ['cluster user', 'config', 'lb', 'remote'];
const TOPICS_WITH_LS = [...TOPICS_WITH_RM, 'cluster', 'containers', 'leader', 'lock', 'session', 'znode'];
const GREP_COMMANDS = ['grep', 'znode grep'].flatMap((grep) => [grep, `${grep} -r`, `${grep} -rn`]);
const CLIENT_LISTS = ['clients', 'connections', 'cluster clients', 'cluster connections', 'cluster sessions'];
const PRINT_ADDRESSES = '--format {{.ZKD_CONNECT}}';
/** The four-letter words that are not also the name of something else. */
const FOUR_LETTER_WORDS = 'conf cons crst dirs envi gtmk hash isro mntr ruok srst srvr wchc wchp wchs'.split(' ');

/** The first alias that applies is used. After the alias of a topic, the alias of a command can follow. */
export const COMMAND_ALIASES: readonly CommandAlias[] = [
  topLevelAlias('version -v -version', '--version'),

  // Topics
  plural('clusters ensembles', 'cluster'),
  plural('services', 'containers'),
  ['leader', 'lock', 'remote', 'session'].flatMap((topic) => plural(`${topic}s`, topic)),
  topLevelAlias('ensemble', 'cluster'),
  topLevelAlias('container service svc', 'containers'),
  topLevelAlias('kv', 'config'),
  topLevelAlias('election', 'leader'),
  topLevelAlias('zk znodes', 'znode'),
  topLevelAlias('user', 'cluster user'),
  withoutTopic('znode', 'acl quota'),

  // Verbs of many tools
  synonyms('list', 'ls', TOPICS_WITH_LS),
  synonyms('del delete remove', 'rm', TOPICS_WITH_RM),
  synonyms('remove', 'rm', ['cluster', 'znode', 'znode quota']),
  synonyms('describe', 'inspect', ['cluster', 'containers']),
  synonyms('describe info show status', 'inspect', ['leader', 'lock', 'session']),
  // `lock get` could also mean to acquire the lock.
  synonyms('get', 'inspect', ['leader', 'session']),

  // docker, compose and kubectl
  withoutTopic('cluster', 'df down env exec logs ps restart start status stop top up wait'),
  // Unlike `up`, `run` never changes an existing ensemble.
  synonyms('create', 'run', ['cluster']),
  synonyms('config settings', 'inspect', ['cluster']),
  synonyms('disk du', 'df', ['cluster']),
  // Without --no-create, a misspelled name would create an ensemble.
  aliasesIn('cluster')('scale resize', 'cluster up --no-create', setsCount),
  aliasesIn('cluster scale NAME', 'cluster resize NAME')('N', 'cluster up NAME --no-create --size N'),
  aliasesIn('cluster scale', 'cluster resize')('N', 'cluster up --no-create --size N'),
  aliasesIn('cluster')('upgrade', 'cluster up --no-create', setsImage),
  aliasesIn('cluster')('update', 'cluster up --no-create', (words) => words.some((word) => word.startsWith('-'))),
  ensembleAlias('kill', 'cluster fault kill', startsWithFaultTarget),
  ensembleAlias('pause', 'cluster fault pause', startsWithFaultTarget),
  aliasesIn('cluster')('check doctor', 'doctor'),
  aliasesIn(...CLIENT_LISTS)('NAME', 'session ls --cluster NAME'),
  aliasesIn(...CLIENT_LISTS)('', 'session ls'),
  ensembleAlias('log', 'cluster logs'),
  ensembleAlias('health info', 'cluster status'),
  synonyms('leader version', 'status', ['cluster']),
  aliasesIn('cluster')('port', 'cluster env', hasAnyFlag('--json', '--format')),
  aliasesIn('cluster port NAME')('2181', `cluster env NAME ${PRINT_ADDRESSES}`),
  aliasesIn('cluster port')('2181', `cluster env ${PRINT_ADDRESSES}`),
  aliasesIn('cluster')('port', `cluster env ${PRINT_ADDRESSES}`),
  ensembleAlias('monitor zktop', 'cluster top'),
  synonyms('create', 'add', ['cluster user', 'remote']),
  synonyms('ps', 'ls', ['containers']),
  synonyms('log', 'logs', ['containers']),
  aliasesIn('containers')('scale', 'containers rollout', setsCount),
  aliasesIn('containers')('deploy upgrade', 'containers rollout', setsImage),
  synonyms('update', 'rollout', ['containers']),
  aliasesIn('containers')('rollback', 'containers rollout --undo'),
  synonyms('cordon disable', 'drain', ['containers']),
  synonyms('enable uncordon', 'undrain', ['containers']),
  withoutTopic('containers', 'drain undrain'),
  aliasesIn('containers')('expose', 'lb up'),
  synonyms('create', 'up', ['lb']),
  synonyms('down', 'rm', ['lb']),

  // etcdctl, consul and flock
  ensembleAlias('members', 'cluster ps'),
  aliasesIn('member', 'cluster member')('list ls', 'cluster ps'),
  aliasesIn('endpoint')('health status', 'cluster status'),
  aliasesIn('snapshot', 'cluster snapshot')('save', 'cluster backup'),
  aliasesIn('snapshot', 'cluster snapshot')('restore', 'cluster restore'),
  aliasesIn('snapshot', 'cluster snapshot')('inspect status', 'cluster backup inspect'),
  // With any other argument, the user may mean a znode.
  withoutTopic('cluster', 'backup restore', startsWithArchive),
  ensembleAlias('snapshot', 'cluster backup', startsWithArchive),
  aliasesIn('backup', 'snapshot', 'cluster snapshot')('NAME', 'cluster backup NAME', startsWithArchive),
  synonyms('put', 'set', ['config']),
  synonyms('unset', 'rm', ['config']),
  synonyms('import', 'apply', ['config']),
  synonyms('run', 'exec', ['config']),
  aliasesIn('', 'config')('template', 'config render'),
  withoutTopic('containers', 'agent deregister register resolve'),
  synonyms('unregister', 'deregister', ['containers']),
  synonyms('discover lookup', 'resolve', ['containers']),
  topLevelAlias('flock', 'lock run'),
  topLevelAlias('lock', 'lock hold', isOnlyPath),
  topLevelAlias('lock', 'lock run', startsWithPath),
  synonyms('exec', 'run', ['lock']),
  aliasesIn('lock')('acquire', 'lock run', (_, hasCommand = false) => hasCommand),
  synonyms('delete release rm unlock', 'break', ['lock']),
  aliasesIn('', 'leader')('elect', 'leader watch', listens),
  aliasesIn('', 'leader')('campaign elect', 'leader run'),
  synonyms('observe', 'watch', ['leader']),
  zkCliAlias('put', 'znode set --parents', hasPath),

  // zkCli.sh. Without a path, the same verbs could be about an ensemble or a key.
  withoutTopic('znode', 'cp create diff du edit export find get history ls mv rm set stat watch', hasPath),
  withoutTopic('znode', 'tree'),
  topLevelAlias('list', 'znode ls', hasPath),
  zkCliAlias('del delete', 'znode rm', hasExactPath),
  zkCliAlias('deleteall rmr', 'znode rm --recursive', hasExactPath),
  zkCliAlias('getEphemerals', 'znode find --kind ephemeral', hasPath),
  zkCliAlias('getAcl', 'znode acl get'),
  zkCliAlias('setAcl', 'znode acl set', hasExactPath),
  zkCliAlias('addWatch', 'znode watch --recursive'),
  zkCliAlias('setquota', 'znode quota set'),
  zkCliAlias('listquota', 'znode quota get'),
  zkCliAlias('delquota', 'znode quota rm', hasExactPath),
  aliasesIn('znode')('config', 'znode get /zookeeper/config', hasNoArgument),
  synonyms('list ls', 'get', ['znode acl', 'znode quota']),

  // zk-shell, zookeepercli, ClickHouse's client and Solr
  zkCliAlias('cat', 'znode get'),
  aliasesIn(...GREP_COMMANDS)('PATH', 'znode find PATH --check --lines --data', startsWithPattern),
  aliasesIn(...GREP_COMMANDS)('', 'znode find --check --lines --data', startsWithPattern),
  zkCliAlias('exists', 'znode stat'),
  zkCliAlias('count', 'znode du --count'),
  zkCliAlias('lsr', 'znode ls --recursive'),
  zkCliAlias('mkdir', 'znode create'),
  zkCliAlias('creater mkroot', 'znode create --parents'),
  zkCliAlias('copy', 'znode cp', hasPath),
  zkCliAlias('move mvr rename', 'znode mv', hasPath),
  synonyms('dump', 'export', ['config', 'znode']),
  topLevelAlias('shell', 'znode shell'),
  zkCliAlias('cli repl zkCli zkCli.sh', 'znode shell'),
  aliasesIn('cluster')('cli zkCli zkCli.sh', 'cluster shell'),

  // Four-letter words
  ensembleAlias('4lw', 'cluster query'),
  ...FOUR_LETTER_WORDS.map((word) => ensembleAlias(word, `cluster query ${word}`)),
].flat();

/** Returns a function that builds a hint for these topics. `words` are separated by spaces. */
const hintsFor =
  (...topics: string[]) =>
  (words: string, ...suggestions: string[]): CommandHint => ({ words: words.split(' '), topics, suggestions });

/** Returns the hints for verbs that only docker has for the containers of this topic. */
const forDocker = (topic: string, verbs: string): CommandHint[] =>
  verbs.split(' ').map((verb) => {
    const listing = advice`To list the containers: ${cmd`zkd ${topic} ls`}`;
    return hintsFor(topic)(verb, String(cmd`docker ${verb} CONTAINER`), String(listing));
  });

const topLevel = hintsFor('');
const zkCli = hintsFor('', 'znode');
const ensemble = hintsFor('', 'cluster');

export const USE_AUTH = 'set ZKD_AUTH=digest:USER:PASSWORD, or use --auth-file PATH';
export const UPLOAD_FOLDER = 'To upload a folder: zkd znode import FOLDER PATH';
export const DOWNLOAD_FOLDER = 'To download a tree as a folder: zkd znode export PATH --dir FOLDER';
export const SHELL = "Open ZooKeeper's own zkCli.sh in a member: zkd cluster shell";
const COMPOSE = `To deploy a compose project (see ${manualPage('compose.md')}): zkd compose up`;
const ZNODE_SHELL = 'For a prompt that accepts the commands of zkCli.sh: zkd znode shell';
const ADD_REMOTE = 'To give a ZooKeeper a name: zkd remote add NAME --connect HOST:PORT';
const RUN_SERVICE = 'zkd containers run IMAGE';
const GREP = 'zkd znode find PATH --data REGEX --lines';
const PURGE = 'To remove old snapshots and transaction logs: zkd cluster purge NAME';
const REMOVE_UNUSED = [
  'To find the ensembles that are stopped: zkd cluster ls',
  'To remove one with its data: zkd cluster down NAME --volumes',
];

export const COMMAND_HINTS: readonly CommandHint[] = [
  topLevel(
    '-server --server connect',
    'Pass the servers to each command: zkd znode ls / --connect HOST:PORT',
    ZNODE_SHELL,
  ),
  topLevel('context contexts profile use', ADD_REMOTE, 'To use it: zkd znode ls / --cluster NAME'),
  hintsFor('remote')('use switch select', 'Pass --cluster NAME to each command, or set ZKD_CLUSTER=NAME'),
  topLevel('docker-compose', COMPOSE),

  // zkCli.sh
  zkCli('ls2', 'zkd znode ls PATH'),
  zkCli('deleteall rmr', 'zkd znode rm PATH --recursive', 'Check the path: it must not end with a slash'),
  zkCli('addauth', `To authenticate a command, ${USE_AUTH}`, ZNODE_SHELL),
  zkCli('printwatches', 'zkd znode watch PATH'),
  zkCli('removewatches', 'A watch ends with the command that has set it, so there is nothing to remove'),
  zkCli('getAllChildrenNumber', 'To count, which can block a server with a large tree: zkd znode du PATH --count'),
  zkCli('reconfig', 'To add or remove members: zkd cluster up NAME --size N'),
  zkCli('cd pwd sync whoami', ZNODE_SHELL),
  hintsFor('', 'cluster', 'znode')('zk-shell zk_shell', ZNODE_SHELL, SHELL),

  // zk-shell, zookeepercli, ClickHouse's client and Solr
  zkCli('grep search', GREP),
  zkCli('igrep', `The search is case-sensitive, so write both cases of each letter, such as [Aa]: ${GREP}`),
  zkCli('upconfig upload', UPLOAD_FOLDER),
  zkCli('downconfig download', DOWNLOAD_FOLDER),

  // Four-letter words and monitoring
  ensemble('stat', 'zkd cluster query stat', 'To check the health of the ensemble: zkd cluster status'),
  ensemble(
    'dump',
    'To list sessions and ephemeral znodes, which can block writes: zkd cluster query dump',
    'To save the data: zkd cluster backup FILE',
  ),
  ensemble('nc netcat', 'zkd cluster query WORD'),
  ensemble('metrics', 'zkd cluster top', 'For Prometheus: zkd doctor --output prometheus'),
  ensemble('stats', 'For CPU and memory: docker stats $(zkd cluster ps NAME -q)', 'For requests: zkd cluster top'),

  // Ensembles. Some of these are aliases if the matching flag follows.
  topLevel('run', 'To start an ensemble: zkd cluster up', `To start a service: ${RUN_SERVICE}`),
  hintsFor('cluster')(
    'add member',
    'To add or remove members: zkd cluster up NAME --size N',
    'For observers: zkd cluster up NAME --observers N',
  ),
  ensemble('rebuild replace resync', 'To let a member copy the data of the others: zkd cluster up NAME --rebuild N'),
  ensemble('scale resize', 'zkd cluster up NAME --size N --no-create'),
  ensemble('update upgrade', 'zkd cluster up NAME --image REFERENCE --no-create'),
  ensemble('destroy reset wipe', 'To remove an ensemble with its data: zkd cluster down NAME --volumes'),
  hintsFor('cluster')('delete', 'zkd cluster down NAME', 'To remove the data, too: zkd cluster down NAME --volumes'),
  ensemble('prune', ...REMOVE_UNUSED),
  ensemble('compact', PURGE),
  ensemble('cleanup', PURGE, ...REMOVE_UNUSED),
  ensemble('kill', 'To test a failure: zkd cluster fault kill leader --cluster NAME'),
  ensemble('pause', 'To test a failure: zkd cluster fault pause leader --cluster NAME'),
  ensemble('resume unpause', 'To end all faults: zkd cluster heal NAME'),
  hintsFor('session')(
    'close expire kill rm',
    "To expire a container's sessions: zkd cluster fault expire --container NAME --cluster NAME",
  ),

  // Locks, services and configuration
  hintsFor('lock')('acquire', 'zkd lock run PATH -- COMMAND', 'To hold it until Ctrl-C: zkd lock hold PATH'),
  hintsFor('lock')('get', 'To see who holds it: zkd lock inspect PATH', 'To acquire it: zkd lock run PATH -- COMMAND'),
  hintsFor('containers')('maint', 'zkd containers drain CONTAINER', 'zkd containers undrain CONTAINER'),
  hintsFor('containers')('get', 'zkd containers ls SERVICE', 'For one address: zkd containers resolve SERVICE'),
  hintsFor('containers')('create', `To create and start containers: ${RUN_SERVICE}`),
  ...forDocker('containers', 'kill stats top'),
  ...forDocker('lb', 'inspect logs restart start stop'),
  hintsFor('containers')('scale', 'zkd containers rollout SERVICE --replicas N'),
  hintsFor('containers')('deploy upgrade', 'zkd containers rollout SERVICE --image REFERENCE'),
  hintsFor('containers')(
    'delete down remove',
    'To remove the containers of a service: zkd containers rm SERVICE',
    'To remove a registration: zkd containers deregister SERVICE/ID',
  ),
  hintsFor('containers')(
    'cleanup gc prune',
    'To find the records of containers that are gone: zkd containers diff',
    'To remove one: zkd containers deregister SERVICE/ID',
  ),
  hintsFor('config')(
    'history rollback undo',
    'To list the changes of all keys, with a command that undoes the last one: zkd znode history /config --recursive',
  ),
  hintsFor('', 'config')('confd', 'zkd config render TEMPLATE --out FILE'),
];
