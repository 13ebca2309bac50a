/** The variables that no flag declares, with their meanings. */
import type { Row } from './page.js';

export const READ_VARIABLES: readonly Row[] = [
  ['ZKD_AUTH', 'Credentials, one scheme:credential per line, or "kerberos". A remote ignores them.'],
  ['ZKD_TLS_PASSPHRASE', 'Passphrase of an encrypted key or store.'],
  ['ZKD_TO_TLS_PASSPHRASE', 'The same for the second ZooKeeper of "zkd znode cp" and "zkd znode diff".'],
  [
    'ZKD_DRY_RUN',
    'If true, commands only show what they would change. Those without --dry-run exit with 2, unless they run your program.',
  ],
  [
    'ZKD_DEBUG',
    'If set, zkd prints stack traces and the errors that it ignores. With "engine", "zookeeper" or "engine,zookeeper", it also prints each request to them.',
  ],
  ['ZKD_CLIENT', 'If "zookeeper", zkd uses the npm package of that name instead of its own client.'],
  [
    'ZKD_IMAGE_REPOSITORY',
    'Repository for the images that bin/setup builds, in which zkd then also looks. [default: zkd/zookeeper]',
  ],
];

export const OTHER_PROGRAMS_VARIABLES: readonly Row[] = [
  ['DOCKER_HOST', 'Selects the engine, as for docker. So does DOCKER_CONTEXT.'],
  ['DOCKER_CONFIG', 'Folder with the contexts, registry logins and proxies of docker.'],
  ['DOCKER_AUTH_CONFIG', 'Registry logins as JSON. They override those of docker login.'],
  ['DOCKER_CERT_PATH', 'Folder with the TLS files for the engine. DOCKER_TLS_VERIFY turns verification on.'],
  ['COMPOSE_FILE', 'Selects the compose file. The other variables of docker compose also apply to "zkd compose".'],
  ['KUBECONFIG', 'Configuration of kubectl, which zkd runs for --kube.'],
  ['KRB5_CONFIG', 'Configuration of Kerberos. KRB5CCNAME selects the ticket cache.'],
  ['NO_COLOR', 'Turns colours and animation off. FORCE_COLOR turns colours on.'],
  ['CI', 'Turns animation off.'],
  ['VISUAL, EDITOR', 'The editor of "znode edit".'],
  ['BROWSER', 'The program that opens the web UI.'],
  ['XDG_CONFIG_HOME', 'Parent folder of the remotes file. [default: ~/.config]'],
  ['XDG_STATE_HOME', "Parent folder of the shell's history and other state. [default: ~/.local/state]"],
];

export const ENSEMBLE_VARIABLES: readonly Row[] = [
  ['ZKD_CLUSTER', 'Name of the ensemble.'],
  ['ZKD_CONNECT', 'Connection string for programs that run where zkd runs.'],
  ['ZOOKEEPER_INTERNAL_CONNECT', "Connection string for containers on the ensemble's network."],
  ['HOSTS_ENTRY', "Line for /etc/hosts with the members' container names, which Apache Curator needs on the host."],
  ['ZKD_TLS_CLUSTER', "Name of the ensemble if it requires TLS. zkd then uses that ensemble's keys for ZKD_CONNECT."],
  [
    'ZKD_USER_FILES',
    'Only with "zkd cluster run --secure": folder with the keys of a temporary user. ZKD_TLS_CA, ZKD_TLS_CERT and ZKD_TLS_KEY name its files.',
  ],
];

export const COMMAND_VARIABLES: readonly Row[] = [
  ['ZOOKEEPER_CONNECT', 'Connection string in a container of "zkd containers run". --connect-env adds other names.'],
  ['ZKD_LOCK_PATH', 'Path of the lock or election, for a command or job that holds a lock or leads.'],
  ['ZKD_LOCK_NODE', "Path of that holder's znode."],
  ['ZKD_SESSION', "Id of that holder's session."],
  ['ZKD_FENCING_TOKEN', 'Number that is higher for each later holder, so that a resource can reject an earlier one.'],
  ['ZKD_EVENT', 'Type of the event, for the command of "zkd znode watch".'],
  ['ZKD_PATH', 'Path of the znode of that event.'],
  ['ZKD_RENDERED', 'Path of the rendered file, for --check and --exec of "zkd config render".'],
  ['ZKD_DRILL_SCENARIO', 'Name of the scenario, for the command of "zkd cluster drill".'],
  ['ZKD_DRILL_READY', 'File that this command creates when it is ready for the fault.'],
  ['ZKD_DRILL_HEALED', 'File that zkd creates when the fault is over.'],
];

export const SETUP_VARIABLES: readonly Row[] = [
  ['ZKD_CACHE_DIR', 'Folder for downloads. [default: /var/cache/zkd for root, or else ~/.cache/zkd-setup]'],
  ['ZKD_IMAGE_SOURCE', 'If "debian", images are built from its packages without trying a pull.'],
  ['ZKD_NODE_ARCHIVES', 'Where releases of Node.js are downloaded. [default: https://nodejs.org/dist]'],
  ['ZKD_SETUP_ENGINE_DIR', "Folder for a private engine, which the setup starts instead of the machine's."],
  ['ZKD_SETUP_ENGINE_TIMEOUT_S', 'Seconds to wait for an engine that the setup has started. [default: 60]'],
  ['ZKD_TEST_IMAGE', 'Image of ZooKeeper for the tests.'],
  ['ZKD_ALL_TESTS', 'If 1, a program that the tests need and that is unavailable is an error.'],
];

export const INTERNAL_VARIABLES: readonly Row[] = [
  ['ZKD_FAMILY', 'Marks the processes of a command, so that zkd can stop all of them.'],
  ['ZKD_EXEC_ID', 'Marks a command in a container, so that zkd can send it a signal.'],
  ['ZKD_START_FOLDER', 'Gives a watchdog process the working folder of its command.'],
  ['ZKD_DROPPED_VARIABLES', "Carries the variables whose names the launcher's shell would drop."],
  ['ZKD_BYTES_*, ZKD_LC_ALL', 'Carry binary values and the locale to the command of "zkd config exec".'],
  ['ZKD_HOST, ZKD_NODE', 'Tell a member in a swarm which host has its data, and on which one it runs.'],
  ['ZKD_NEW_UNTIL', 'Time until which that member may start without data.'],
  ['ZKD_ELSEWHERE_EXIT', 'Its exit code if its data is on another host.'],
  ['ZKD_DIGEST', "Its algorithm for the super user's digest."],
];
