/**
 * The log patterns of faults that keep a server from serving requests. The first pattern that matches gives the cause.
 */
import { inNewContainer, inNewContainers } from '../../../runtime/text/suggestion.js';
import { ADDRESS_ROWS, UNREACHABLE_ROWS } from './address-patterns.js';
import { DATA_ROWS } from './data-patterns.js';
import {
  formatDetail,
  systemErrors,
  THROWN_OUT_OF_MEMORY,
  type LogFix,
  type LogPattern,
  type PatternRow,
} from './pattern.js';
import { CONFIG_FILE, withSettings } from '../settings-fix.js';

const IDENTITY_ROWS: readonly PatternRow[] = [
  {
    kind: 'id-not-listed',
    regex: /My id (?<id>-?\d+) not in the peer list/,
    cause: ({ id }) => `it is not in the peer list: its configuration does not list ${id ? `member ${id}` : 'its id'}`,
    fix: ({ id = 'N' }) => ({
      general: withSettings(
        'server.N',
        'myid',
      )`Correct the myid file in dataDir, or add a server.${id} line to ${CONFIG_FILE} on all servers`,
      variables: inNewContainers(
        `If the id is wrong, correct both ZOO_MY_ID and the file /data/myid. Otherwise, add server.${id} to ZOO_SERVERS on all servers. Then recreate the containers`,
      ),
    }),
    templates: [
      { exceptions: ['My id {} not in the peer list', 'No QuorumServer correspoding to myid {}'] },
      { messages: ['Setting LearnerType to {} but {} not in QuorumPeers.'], isExternal: true },
    ],
  },
  {
    kind: 'myid-missing',
    regex: /myid file is missing/,
    cause: () => 'the myid file is missing from its dataDir',
    fix: () => ({
      general: withSettings(
        'myid',
      )`Check that dataDir is the right folder, and write the number of its server.N line to the myid file there`,
      variables: inNewContainer(
        'Set ZOO_MY_ID, and make dataDir the same folder as ZOO_DATA_DIR. Then recreate the container',
      ),
    }),
    templates: [{ exceptions: ['myid file is missing', '{}myid file is missing'] }],
  },
  {
    kind: 'myid-invalid',
    regex: /serverid (?<id>.{0,80}) is not a number/,
    cause: ({ id = 'null' }) => `its myid file contains ${id === 'null' ? 'nothing' : `"${id}"`} instead of a number`,
    fix: () => ({
      general: withSettings('myid')`Write the number of its server.N line to the myid file in dataDir`,
      variables: inNewContainer(
        'Set ZOO_MY_ID to the number of its server.N entry, and delete /data/myid. Then recreate the container',
      ),
    }),
    templates: [{ exceptions: ['serverid {} is not a number'] }],
  },
  {
    // The start script of a member on a swarm writes this, not ZooKeeper.
    kind: 'data-elsewhere',
    regex: /^zkd: (?<message>.*)/,
    cause: ({ message = '' }) => message,
    fix: () => ({ general: 'Run the member on the host that has its data' }),
  },
];

const GRANT_WRITE_ACCESS: LogFix = {
  general: 'Make dataDir and dataLogDir, with all their files, writable for the user that runs the server',
  image:
    'Make the volumes /data and /datalog writable for the user of the container (by default 1000; fsGroup in Kubernetes)',
};

const SCRIPT_DENIED =
  /^(?:\S+: line \d+|mkdir|chown|chmod|cp|touch): (?<message>.*: (?:Permission denied|Operation not permitted|Read-only file system))$/;

const CHECK_HEAP_USAGE = 'Then run "zkd doctor" again to see whether watches or znodes fill the heap';

/**
 * The patterns for missing resources and permissions. They are checked before the patterns for damaged data, because
 * these faults also keep a server from loading intact data.
 */
const RESOURCE_ROWS: readonly PatternRow[] = [
  {
    kind: 'memory-full',
    regex:
      /OutOfMemoryError: (?<resource>unable to create (?:new )?native thread|Direct buffer memory|Metaspace)|Cannot allocate memory|insufficient memory for the Java|^Could not reserve enough space for/,
    // Java also reports a lack of memory if the system forbids it to create a thread.
    requires: (lines) => !lines.some((line) => line.includes('pthread_create failed (EPERM)')),
    cause: ({ resource }) => `it is out of memory outside the Java heap${formatDetail(resource)}`,
    fix: () => ({ general: 'Raise its memory and process limits, or give it a smaller heap' }),
    remedy: () => ({ action: 'memory' }),
    whileServing: 'any-run',
    templates: [
      {
        exceptions: [
          'OutOfMemoryError: unable to create...',
          'OutOfMemoryError: Direct buffer memory',
          'OutOfMemoryError: Cannot reserve...',
          'OutOfMemoryError: Metaspace',
          'OutOfDirectMemoryError',
          'Cannot allocate memory',
        ],
        isExternal: true,
      },
      {
        messages: [
          'Could not reserve enough space for {}',
          '# There is insufficient memory for the Java Runtime Environment to continue.',
          '# Native memory allocation ({}) failed to {}',
          'OpenJDK 64-Bit Server VM warning: INFO: os::commit_memory({}) failed...',
          'Java HotSpot(TM) 64-Bit Server VM warning: INFO: os::commit_memory({}) failed...',
        ],
        isExternal: true,
      },
    ],
  },
  {
    kind: 'heap-full',
    regex: THROWN_OUT_OF_MEMORY,
    cause: () => 'it is out of memory: the Java heap is too small (OutOfMemoryError)',
    fix: () => ({
      general: `Start Java with a larger -Xmx. ${CHECK_HEAP_USAGE}`,
      image: inNewContainer(
        `Raise ZK_SERVER_HEAP, or -Xmx if JVMFLAGS has it, and recreate the container. ${CHECK_HEAP_USAGE}`,
      ),
    }),
    remedy: () => ({ action: 'heap' }),
    whileServing: 'any-run',
    templates: [
      { exceptions: ['OutOfMemoryError'], isExternal: true },
      {
        messages: [
          '# java.lang.OutOfMemoryError: {}',
          '# -XX:OnOutOfMemoryError={}',
          'Terminating due to java.lang.OutOfMemoryError: {}',
        ],
        isExternal: true,
      },
    ],
  },
  {
    kind: 'disk-full',
    regex: /No space left on device|Disk quota exceeded/,
    cause: () => 'there is no space left on its data volume',
    fix: () => ({
      general: withSettings(
        'autopurge.purgeInterval',
      )`Free up space on the data disk, and set autopurge.purgeInterval=1 in ${CONFIG_FILE}`,
    }),
    remedy: () => ({ action: 'free-space' }),
    whileServing: 'any-run',
    templates: [
      {
        exceptions: [
          ...systemErrors('No space left on device'),
          ...systemErrors('Disk quota exceeded'),
          'There is not enough space on the disk',
        ],
        isExternal: true,
      },
    ],
  },
  {
    kind: 'permissions',
    regex: /(?:Cannot write to|Unable to create) (?:data|snap) directory (?<path>\S+)/,
    cause: ({ path }) =>
      `it cannot write its data: permission denied, a read-only file system, or a wrong path${formatDetail(path)}`,
    fix: () => GRANT_WRITE_ACCESS,
    templates: [
      {
        exceptions: [
          'Cannot write to data directory {}',
          'Cannot write to snap directory {}',
          'Unable to create data directory {}',
          'Unable to create snap directory {}',
        ],
      },
    ],
  },
  {
    kind: 'permissions',
    // Match only data files, because a server keeps running if it cannot write others, such as its own log.
    regex:
      /(?<!\S)[^\s/]*(?<path>\/(?=\S*version-2)\S*[^\s:]):? \(?(?:Permission denied|Operation not permitted)|IOException: Permission denied|AccessDeniedException/,
    cause: ({ path }) => `it cannot write its data: permission denied${formatDetail(path)}`,
    fix: () => GRANT_WRITE_ACCESS,
  },
  {
    kind: 'permissions',
    regex: SCRIPT_DENIED,
    // If the script continues after such a line, it does not need the file.
    requires: (lines) => SCRIPT_DENIED.test(lines.findLast((line) => line.trim() !== '')?.trimEnd() ?? ''),
    cause: ({ message }) => `its start script cannot write a file${formatDetail(message)}`,
    fix: () => ({
      general: 'Make that path and the data folders writable for the user that runs the server',
      image:
        'Make that path, /data and /datalog writable for the user of the container (by default 1000), or recreate it without --user',
    }),
  },
  {
    kind: 'read-only-disk',
    regex: /(?:(?<!\S)[^\s/]*(?<path>\/(?=\S*version-2)\S*[^\s:]):? \(?|IOException: )Read-only file system/,
    cause: ({ path }) => `it cannot write its data: the file system is read-only${formatDetail(path)}`,
    fix: () => ({ general: 'Mount the data disk read-write. The kernel log shows whether errors made it read-only' }),
    templates: [{ exceptions: [...systemErrors('Read-only file system')], isExternal: true }],
  },
  {
    kind: 'open-files',
    regex: /Too many open files/,
    cause: () => 'it has reached its limit of open files (Too many open files)',
    fix: () => ({
      general: 'Raise the limit (ulimit -n, or LimitNOFILE for systemd), and look for a client that leaks connections',
      image: inNewContainer(
        'Create the container with --ulimit nofile=65536 ("ulimits: {nofile: 65536}" in Compose), and look for a client that leaks connections',
      ),
    }),
    whileServing: 'this-run',
    templates: [
      {
        exceptions: [
          ...systemErrors('Too many open files'),
          'Too many open files in system',
          'No file descriptors available',
        ],
        isExternal: true,
      },
    ],
  },
  {
    kind: 'permissions',
    // The operating system may give any of the reasons above in another language.
    regex: /FileNotFoundException: (?<detail>(?=\S*version-2)\S* \((?!No such file).{0,500}\))/,
    cause: ({ detail }) => `it cannot open a file in its data folder: ${detail}`,
    fix: () => ({
      general: 'Check that dataDir and dataLogDir have free space, and are writable for the user that runs the server',
    }),
  },
];

const FIX_CONFIGURATION: LogFix = { general: withSettings()`Correct ${CONFIG_FILE}` };

const FIX_JAVA_OPTIONS: LogFix = {
  general: inNewContainer('Correct the Java options in JVMFLAGS, SERVER_JVMFLAGS, KAFKA_OPTS or conf/java.env'),
};

/** Java 8 writes class files of version 52, and each later release adds one. */
const toJavaRelease = (classFileVersion: string): number => Number(classFileVersion) - 44;

/** Matches the start of an entry about an error that ends the main thread. A server survives such errors elsewhere. */
const MAIN_FAILED = String.raw`(?:^Exception in thread "main"|^Error: (?:LinkageError occurred while loading|Unable to initialize) main class| Thread Thread\[(?:#1,)?main,\S+ died)[^]{0,5000}?`;

const CLASS_ROWS: readonly PatternRow[] = [
  {
    kind: 'java-classes',
    regex: new RegExp(String.raw`${MAIN_FAILED}UnsupportedClassVersionError(?:.*?version (?<version>\d+)\.)?`),
    cause: ({ version }) =>
      `its Java is too old for its jars (UnsupportedClassVersionError)${version ? `, which need Java ${toJavaRelease(version)}` : ''}`,
    fix: () => ({ general: 'Install a newer Java, and point JAVA_HOME to it' }),
    templates: [{ exceptions: ['UnsupportedClassVersionError'], isExternal: true }],
  },
  {
    kind: 'java-classes',
    regex: /^Error: Could not find or load main class (?<name>org.apache.zookeeper\S+)/,
    cause: ({ name }) => `Java does not find the classes of ZooKeeper${formatDetail(name)}`,
    fix: () => ({
      general:
        'Install the archive whose name ends in -bin.tar.gz, because the other one has only the sources. Otherwise check CLASSPATH, and that the jars in lib are readable',
    }),
    templates: [
      {
        // Java translates this message.
        messages: [
          'Error: Could not find or load main class {}',
          'Fehler: Hauptklasse {}',
          'Erreur : impossible de trouver ou {}',
          'Error: no se ha encontrado o cargado la clase principal {}',
          'Erro: Não foi possível localizar nem carregar a classe principal {}',
          '错误: 找不到或无法加载主类 {}',
          '錯誤: 找不到或無法載入主要類別 {}',
          'エラー: メイン・クラス{}',
          '오류: 기본 클래스 {}',
        ],
        isExternal: true,
      },
    ],
  },
  {
    kind: 'java-options',
    regex: /^Error: Could not find or load main class (?<name>\S+)/,
    cause: ({ name }) => `Java takes "${name}" for its main class, so its options contain a stray word or space`,
    fix: () => FIX_JAVA_OPTIONS,
  },
  {
    kind: 'java-classes',
    regex: new RegExp(`${MAIN_FAILED}(?<error>(?:NoClassDefFound|NoSuchMethod|NoSuchField)Error: .*)`),
    cause: ({ error }) => `a jar is missing from its class path, or has the wrong version${formatDetail(error)}`,
    fix: () => ({
      general:
        'Put all jars of the archive whose name ends in -bin.tar.gz on the class path, and none of another version',
    }),
  },
  {
    kind: 'java-classes',
    regex: new RegExp(`${MAIN_FAILED}(?<error>UnsatisfiedLinkError: [^:\\n]*)`),
    cause: ({ error }) => `it cannot load a native library${formatDetail(error)}`,
    fix: () => ({
      general:
        'Install the library, check that java.io.tmpdir is not mounted with noexec, or turn off what needs it, such as snapshot.compression.method',
    }),
    templates: [{ exceptions: ['UnsatisfiedLinkError', 'SnappyError'], isExternal: true }],
  },
];

const CONFIGURATION_ROWS: readonly PatternRow[] = [
  {
    kind: 'java-options',
    regex:
      /^(?<message>Unrecognized (?:VM )?option.*|Invalid (?:maximum|initial) heap size.*|Initial heap size set to a larger.*|Improperly specified VM option.*|Conflicting collector combinations.*|Multiple garbage collectors selected)/,
    cause: ({ message }) => `Java does not start${formatDetail(message)}`,
    fix: () => FIX_JAVA_OPTIONS,
    templates: [
      {
        messages: [
          'Unrecognized VM option {}',
          'Unrecognized option: {}',
          'Improperly specified VM option {}',
          'Invalid maximum heap size: {}',
          'Invalid initial heap size: {}',
          'Initial heap size set to a larger value than the maximum heap size',
          'Too small maximum heap',
          'Too small initial heap',
          'Conflicting collector combinations in option list...',
          'Multiple garbage collectors selected',
          'Invalid -Xlog option {}',
          "Error: VM option '{}' is experimental...",
        ],
        isExternal: true,
      },
    ],
  },
  {
    kind: 'invalid-config',
    // In a chain of exceptions, the last one names the actual problem.
    regex: /^(?=[^]*(?:Invalid (?:config|arguments), exiting|ConfigException: ))[^]*\b(?<root>[A-Z]\w+Exception: .*)/,
    cause: ({ root }) => `its configuration is not valid${formatDetail(root)}`,
    fix: () => FIX_CONFIGURATION,
  },
  {
    kind: 'invalid-config',
    regex: /(?<message>Invalid (?:config|arguments), exiting abnormally)/,
    cause: ({ message }) => `its configuration is not valid${formatDetail(message)}`,
    fix: () => FIX_CONFIGURATION,
  },
  {
    kind: 'key-store',
    regex: /(?<store>Key|Trust)ManagerException: (?:[\w.]+Exception: )*(?<reason>.*)/,
    cause: ({ store = 'key or trust', reason }) =>
      `it cannot read its ${store.toLowerCase()} store for TLS${formatDetail(reason)}`,
    fix: ({ store = '*' }) => ({
      general: `Check the location, type, password and permissions of ssl.${store.toLowerCase()}Store and ssl.quorum.${store.toLowerCase()}Store`,
    }),
    whileServing: 'this-run',
    templates: [
      { exceptions: ['KeyManagerException', 'TrustManagerException', 'SSLContextException'] },
      {
        messages: [
          'Error creating SSL context and options',
          'Failed to create key manager',
          'Failed to create trust manager',
          'No trust manager available to authenticate',
          'Failed to load authentication certificates for admin server.',
        ],
      },
    ],
  },
];

export const FATAL_PATTERNS: readonly LogPattern[] = [
  IDENTITY_ROWS,
  RESOURCE_ROWS,
  ADDRESS_ROWS,
  DATA_ROWS,
  CLASS_ROWS,
  CONFIGURATION_ROWS,
  UNREACHABLE_ROWS,
]
  .flat()
  .map((row) => ({ ...row, scope: 'fatal' }));
