/**
 * The flags that users know from docker, zkCli.sh and other tools. As with commands, a flag with exactly one meaning is
 * a hidden alias, and the others get a hint. No alias stands for `--yes` or `--force`.
 */
import { toNamePattern } from '../wildcard.js';
import { USE_AUTH } from './commands.js';
import { explainMissingDockerFlag, MISSING_DOCKER_FLAGS } from './docker-run-flags.js';
import { translateImageVariable } from './image-variables.js';
import { createsEnsemble, forcesAsInDocker, hasFlag, isCommand, takesEnsembleSettings, type Scope } from './scope.js';

/** Converts the value of an alias into the words that follow its replacement. Undefined if it has another meaning. */
type Conversion = (value: string) => readonly string[] | undefined;

export interface FlagAlias {
  readonly flags: readonly string[];
  readonly appliesTo: Scope;
  /** The words that replace the flag. There are none if zkd behaves that way without a flag. */
  readonly replacement: readonly string[];
  /** Only an alias that takes a value has a conversion. */
  readonly convert: Conversion | undefined;
}

export interface FlagHint {
  readonly flags: readonly string[];
  readonly appliesTo: Scope;
  readonly suggest: (flag: string) => string;
}

const anyValue: Conversion = (value) => [value];
const matching =
  (pattern: RegExp): Conversion =>
  (value) =>
    pattern.test(value) ? [value] : undefined;
const wholeNumber = matching(/^\d+$/);
const fileName = matching(/[./]/);
const onlyJson: Conversion = (value) => (value === 'json' ? [] : undefined);

/** Accepts a port, or docker's mapping of a port to ZooKeeper's client port. */
const clientPort: Conversion = (value) => /^(auto|\d+)(?::2181)?$/.exec(value)?.slice(1);

/** Accepts a duration, and adds the other tool's unit to a plain number. */
const durationIn =
  (unit: string): Conversion =>
  (value) => {
    if (/^[\d.]+$/.test(value)) return [`${value.replace(/^\./, '0.')}${unit}`];
    return /^\d/.test(value) ? [value] : undefined;
  };

/** Accepts the wildcards `*` and `?`, but no classes or escapes. */
const namePattern: Conversion = (value) => (/[[\\]/.test(value) ? undefined : [toNamePattern(value)]);

/** Accepts `+N` and `-N`. find counts only whole days, so that `+1` means at least two days. */
const daysAgo: Conversion = (value) => {
  if (/^\+\d+$/.test(value)) return ['--older-than', `${Number(value) + 1}d`];
  return /^-\d+$/.test(value) ? ['--newer-than', `${value.slice(1)}d`] : undefined;
};

function alias(flags: string, appliesTo: Scope, replacement: string, convert?: Conversion): FlagAlias {
  return { flags: flags.split(' '), appliesTo, replacement: replacement.split(' ').filter(Boolean), convert };
}

const ignored = (flags: string, appliesTo: Scope): FlagAlias => alias(flags, appliesTo, '');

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

/**
 * Returns the hint for an alias that was not replaced, because of its value, another flag in the same word, or its use
 * in `znode shell`.
 */
export function hintForAlias({ flags, appliesTo, replacement, convert }: FlagAlias): FlagHint | undefined {
  if (replacement.length > 0) return instead(flags.join(' '), appliesTo, `use ${replacement.join(' ')}`);
  return convert ? undefined : omit(flags.join(' '), appliesTo, 'zkd behaves that way without it');
}

const isClusterCommand = (verbs: string): Scope => isCommand(...verbs.split(' ').map((verb) => `cluster ${verb}`));
const isForManagedEnsembles: Scope = ({ name, flags }) => name.startsWith('cluster ') && !flags.includes('connect');
const takesEnsembleName = isClusterCommand('down env inspect logs ps restart rm run start status stop up wait');
/** For these commands, `--output` and `--format` would be about the file that they write. */
const writesFile = isCommand('cluster backup', 'cluster user add', 'config render', 'znode export');
const selectsFormatWithOutput: Scope = (command) => hasFlag('output')(command) && !writesFile(command);
const printsWithout =
  (flag: string): Scope =>
  (command) =>
    !command.flags.includes(flag) && !writesFile(command);

const runsInForeground: Scope = ({ name, argv = [], child }) =>
  name === 'containers run' ? argv.includes('--rm') : name === 'cluster run' && child !== undefined;
const startsContainers = isCommand('cluster up', 'cluster run', 'containers run', 'lb up');
const definesReplicas = isCommand('containers run', 'containers rollout');
/** The file becomes the second argument. */
const isExportAfterPath: Scope = ({ name, operands }) =>
  name === 'znode export' && operands?.[0]?.startsWith('/') === true;
/** In the other commands, `--host` could mean the engine or the address of an instance. */
const isAboutServers: Scope = ({ name, flags }) => flags.includes('connect') && !/^(containers|lb) /.test(name);

export const USE_SETTINGS = 'use --set KEY=VALUE for zoo.cfg, and --heap SIZE or --java-options OPTIONS for Java';
const SERVER_FLAGS = '-server --server --servers --zookeeper --endpoints -z --zk-host';
const LOGIN_FLAGS = '--auth-file --client-config -client-configuration';

/** The flags that may come before the command, as they do in docker, kubectl and zkCli.sh. */
export const LEADING_FLAGS = {
  withValue: `${SERVER_FLAGS} ${LOGIN_FLAGS} --connect --cluster --timeout --context --docker-host -H`.split(' '),
  switches: ['--json', '--no-color', '--quiet', '-q'],
};

export const FLAG_ALIASES: readonly FlagAlias[] = [
  // docker and compose
  ignored('-d --detach', (command) => startsContainers(command) && !runsInForeground(command)),
  ignored('--remove-orphans', isClusterCommand('up down')),
  ignored('-i -t', isCommand('cluster shell')),
  ignored('-a --all', isClusterCommand('ps ls')),
  alias('--name', takesEnsembleName, '--cluster', anyValue),
  alias('-p --publish --port', takesEnsembleSettings, '--client-port', clientPort),
  alias('-v', takesEnsembleSettings, '--volume', anyValue),
  alias('-e --env', takesEnsembleSettings, '', translateImageVariable),
  alias('--expose', isCommand('containers run'), '--port', wholeNumber),
  alias('--service', isCommand('containers ls'), '', anyValue),
  alias('-f --filter', isCommand('containers ls'), '', (value) => /^service=([^-].*)/.exec(value)?.slice(1)),
  alias('-t --time', isCommand('containers restart'), '--stop-timeout', durationIn('s')),
  alias('-p --port', isCommand('lb up'), '--publish', anyValue),
  alias('-p', isCommand('ui'), '--port', wholeNumber),
  alias('-m', hasFlag('memory'), '--memory', anyValue),
  alias('--env-add', isCommand('containers rollout'), '--env', anyValue),
  alias('-u', definesReplicas, '--user', anyValue),
  alias('-l', hasFlag('label'), '--label', anyValue),
  alias('--network-alias --net-alias', hasFlag('alias'), '--alias', anyValue),
  alias('--net', hasFlag('network'), '--network', anyValue),
  alias('--replicas --scale --nodes --members', hasFlag('size'), '--size', wholeNumber),
  alias('--size --scale', hasFlag('replicas'), '--replicas', wholeNumber),
  alias('--node', hasFlag('member'), '--member', wholeNumber),
  // The -v of `docker rm` keeps named volumes, so it is no alias for `cluster rm`.
  alias('-v --volume', isCommand('cluster down'), '--volumes'),
  alias('-n --lines', hasFlag('tail'), '--tail', anyValue),
  alias('-t', hasFlag('timestamps'), '--timestamps'),
  alias('-T --no-TTY', hasFlag('tty'), '--no-tty'),
  alias('--no-stream', isCommand('cluster top'), '--count 1'),
  alias('--format', selectsFormatWithOutput, '--output', matching(/^[a-z]+$/)),
  alias('--format', (command) => printsWithout('format')(command) && !hasFlag('output')(command), '--json', onlyJson),

  // kubectl, etcdctl and consul
  alias('-o', (command) => printsWithout('output')(command) && !hasFlag('close')(command), '--json', onlyJson),
  alias('--output', printsWithout('output'), '--json', onlyJson),
  alias('-o --output', isCommand('config render'), '--out', fileName),
  alias('-o --output', isExportAfterPath, '', fileName),
  alias('-f --file', isCommand('config apply', 'config diff'), '', anyValue),
  alias('-w', isCommand('config render', 'config sync', 'lb sync'), '--watch'),
  alias('-recurse --recurse', hasFlag('recursive'), '--recursive'),
  ignored('--prefix', isCommand('config export', 'config ls', 'config watch')),
  ignored('-l --listen', isCommand('leader watch')),
  alias('--ignore-not-found --ignore-missing --if-exists', hasFlag('missing-ok'), '--missing-ok'),
  ignored('--ignore-not-found --ignore-missing --if-exists --missing-ok', isCommand('cluster down')),
  alias('--absent --delete --deleted --removed', hasFlag('gone'), '--gone'),
  alias('--no-header', hasFlag('no-headers'), '--no-headers'),
  ignored('--no-headers --no-header', isCommand('containers resolve', 'znode find')),
  alias('--name', isCommand('containers register'), '--service', anyValue),

  // flock
  alias('-n --nb --nonblock', hasFlag('no-wait'), '--no-wait'),
  alias('-w', isCommand('lock run', 'lock hold'), '--wait', anyValue),
  alias('-w', isCommand('leader run'), '--wait', durationIn('s')),
  alias('--ttl', hasFlag('no-wait'), '--session-timeout', durationIn('s')),
  alias('-c', isCommand('lock run'), '--command', anyValue),
  alias('-s --shared', isCommand('lock run', 'lock hold'), '--mode read'),

  // zkCli.sh and Solr
  alias(SERVER_FLAGS, hasFlag('connect'), '--connect', anyValue),
  alias('--host', isAboutServers, '--connect', matching(/^(?!\w+:\/\/)/)),
  alias('-client-configuration --zk-tls-config-file', hasFlag('client-config'), '--client-config', anyValue),
  alias('-v', hasFlag('version'), '--version', wholeNumber),
  alias('-c', isCommand('znode create'), '--container'),
  alias('-t', isCommand('znode create'), '--ttl', durationIn('ms')),
  alias('-s', isCommand('znode set'), '--json'),
  alias('--recursive', isCommand('znode create'), '--parents'),
  alias('-n', isCommand('znode quota set'), '--count', anyValue),
  alias('-b', isCommand('znode quota set'), '--bytes', anyValue),
  alias('-N', isCommand('znode quota set'), '--hard-count', anyValue),
  alias('-B', isCommand('znode quota set'), '--hard-bytes', anyValue),
  alias('-n', isCommand('znode quota rm'), '--count'),
  alias('-b', isCommand('znode quota rm'), '--bytes'),
  alias('-N', isCommand('znode quota rm'), '--hard-count'),
  alias('-B', isCommand('znode quota rm'), '--hard-bytes'),

  // Commands for files
  ignored('-r -R --recursive', isCommand('znode cp', 'znode mv', 'znode import', 'znode export')),
  ignored('-h', isCommand('cluster df')),
  alias('-maxdepth --maxdepth --max-depth', hasFlag('depth'), '--depth', wholeNumber),
  alias('-d', isCommand('znode du'), '--depth', wholeNumber),
  alias('-s', isCommand('znode du'), '--depth 0'),
  alias('-L', isCommand('znode tree'), '--depth', wholeNumber),
  alias('-name', isCommand('znode find'), '--name', namePattern),
  alias('-mtime', isCommand('znode find'), '', daysAgo),
  alias('-delete', isCommand('znode find'), '--delete'),
];

/** The hints for unknown flags, and for aliases with another value. The first entry that applies is used. */
export const FLAG_HINTS: readonly FlagHint[] = [
  instead('--docker', isCommand('lb rm'), "pass the name of the load balancer's container. To list them: zkd lb ls"),

  // docker run
  instead(
    '-p --publish --port',
    takesEnsembleSettings,
    'use --client-port PORT, and --bind ADDRESS for another address',
  ),
  instead('-e --env --env-file', takesEnsembleSettings, USE_SETTINGS),
  instead(
    '--mount',
    takesEnsembleSettings,
    'use --volume MOUNT for a file, such as ./jaas.conf:/conf/jaas.conf:ro. To start with existing data: zkd cluster restore NAME --from-volume VOLUME',
  ),
  unsupported('-d --detach', runsInForeground, 'a job runs in the foreground until it ends'),
  instead('--env-file', definesReplicas, 'use --env-from FILE'),
  instead('--mount', definesReplicas, 'use --volume SOURCE:/TARGET[:ro]. For other mounts, use a compose file'),
  instead('-P --publish-all', definesReplicas, 'use --publish PORT for each port'),
  { flags: MISSING_DOCKER_FLAGS, appliesTo: definesReplicas, suggest: explainMissingDockerFlag },
  instead('--hostname', hasFlag('alias'), 'use --alias NAME'),
  instead('--version --tag', takesEnsembleSettings, 'use --image REFERENCE, such as zookeeper:3.9'),
  instead(
    '-i -t -it -ti -dit -itd --interactive --tty',
    createsEnsemble,
    'open zkCli.sh afterwards: zkd cluster shell',
  ),
  instead('--rm', createsEnsemble, 'use --ephemeral, or run an ensemble for one command: zkd cluster run -- COMMAND'),

  // Other commands of docker
  instead('-f', forcesAsInDocker, 'use --force'),
  instead('-v', hasFlag('volumes'), 'use --volumes, which removes the data'),
  instead('-o --output', isCommand('znode export'), 'pass the file as the last argument'),
  instead('-f --filter', isCommand('containers ls'), 'use --tag TAG, or run: zkd containers ls SERVICE'),

  // flock and etcdctl
  omit('-x -e --exclusive', hasFlag('permits'), 'a lock is exclusive. If it also has readers, use --mode write'),
  instead('--show-secrets', isCommand('config get'), 'name one key, or run: zkd config export APP --show-secrets'),
  instead('--prefix', isCommand('config get'), 'run: zkd config export PREFIX'),
  instead('--prefix', hasFlag('recursive'), 'use --recursive, which takes a whole path, not the start of a name'),

  // zkCli.sh
  instead('--host', hasFlag('connect'), 'use --connect HOST:PORT'),
  unsupported(
    '-server --server --connect',
    isForManagedEnsembles,
    'this command works only on ensembles managed by zkd. To list them: zkd cluster ls',
  ),
  instead('--auth -u --user --password', hasFlag('auth-file'), USE_AUTH),
  instead('-s', isCommand('znode ls'), 'use --long, or run: zkd znode stat PATH'),
  instead('--recursive', isCommand('znode set'), 'use --parents to create the missing parents'),
  instead('-w --watch', isCommand('znode get', 'znode ls', 'znode stat'), 'run: zkd znode watch PATH'),
  instead('--force --overwrite', isCommand('znode create'), 'run: zkd znode set PATH DATA --parents'),

  // Commands for files
  instead(
    '-f --force',
    isCommand('znode rm', 'config rm'),
    'use --yes to skip the prompt, and --missing-ok if there may be nothing to remove',
  ),
  instead('-name -regex', isCommand('znode find'), 'use --name REGEX'),
  instead('-iname', isCommand('znode find'), "use --name REGEX with both cases of each letter, such as '[Aa]pp'"),
  instead('-mtime -mmin --mtime', isCommand('znode find'), 'use --older-than DURATION or --newer-than DURATION'),
];
