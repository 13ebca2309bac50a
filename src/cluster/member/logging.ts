/**
 * Provides a logging configuration for members whose image has none, and checks the logging configuration of other
 * images. Pure.
 */
import { parseProperties } from './zoo-cfg.js';

/** The layout of a line in the official image. */
export const LINE_LAYOUT = '%d{ISO8601} [myid:%X{myid}] - %-5p [%t:%C{1}@%L] - %m%n';

/** The Logback configuration for ZooKeeper 3.8 and later. It logs to stdout at level INFO, like the official image. */
const LOGBACK_XML = `<configuration>
  <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>${LINE_LAYOUT}</pattern>
    </encoder>
    <filter class="ch.qos.logback.classic.filter.ThresholdFilter">
      <level>INFO</level>
    </filter>
  </appender>
  <root level="INFO">
    <appender-ref ref="CONSOLE" />
  </root>
</configuration>
`;

/** The equivalent Log4j 1 configuration, for ZooKeeper before 3.8. */
const LOG4J_PROPERTIES = `zookeeper.root.logger=INFO, CONSOLE
log4j.rootLogger=INFO, CONSOLE
log4j.appender.CONSOLE=org.apache.log4j.ConsoleAppender
log4j.appender.CONSOLE.Threshold=INFO
log4j.appender.CONSOLE.layout=org.apache.log4j.PatternLayout
log4j.appender.CONSOLE.layout.ConversionPattern=${LINE_LAYOUT}
`;

const LOGBACK_FILE = '/conf/logback.xml';
const LOG4J_FILE = '/conf/log4j.properties';

export const DEFAULT_LOGGING: ReadonlyMap<string, Buffer> = new Map([
  [LOGBACK_FILE, Buffer.from(LOGBACK_XML)],
  [LOG4J_FILE, Buffer.from(LOG4J_PROPERTIES)],
]);

/** The loggers whose level applies to election messages, most specific first. */
const ELECTION_LOGGERS = [
  'org.apache.zookeeper.server.quorum',
  'org.apache.zookeeper.server',
  'org.apache.zookeeper',
  'org.apache',
  'org',
];
const ABOVE_INFO = /^(WARN|ERROR|FATAL|OFF)\b/i;

/** The parts of a logging configuration that affect election messages. */
interface LoggingConfiguration {
  readonly hasConsole: boolean;
  /** The level of the election logger and the threshold of the console, if they are set. */
  readonly levels: readonly (string | undefined)[];
  readonly variable: (name: string) => string | undefined;
}

/**
 * Returns why a logging configuration keeps the INFO lines of an election out of the container's log. Returns undefined
 * if these lines are logged, or if the file is not a logging configuration. Includes and conditions are not evaluated.
 */
export function findLoggingProblem(path: string, content: Buffer): string | undefined {
  if (!DEFAULT_LOGGING.has(path)) return undefined;
  const text = content.toString('utf8');
  const { hasConsole, levels, variable } = path === LOGBACK_FILE ? readLogback(text) : readLog4j(text);
  for (const level of levels) {
    const resolved = resolveVariables(level ?? '', variable);
    const name = ABOVE_INFO.exec(resolved)?.[1];
    if (name !== undefined) return `sets the log level to ${name.toUpperCase()}`;
  }
  return hasConsole ? undefined : 'does not log to the console';
}

const resolveVariables = (value: string, variable: LoggingConfiguration['variable']): string =>
  value.replaceAll(
    /\$\{([^}:]{1,200})(?::-([^}]{0,200}))?\}/g,
    (_, name: string, fallback?: string) => variable(name) ?? fallback ?? '',
  );

function readLogback(xml: string): LoggingConfiguration {
  const text = xml.replaceAll(/<!--.*?(?:-->|$)/gs, '');
  const tags = (name: string): string[] => text.match(new RegExp(`<${name}\\b[^<>]*>`, 'g')) ?? [];
  const findTag = (tag: string, name: string): string | undefined =>
    tags(tag).find((candidate) => attributeOf(candidate, 'name') === name);
  const loggers = [...ELECTION_LOGGERS.map((name) => findTag('logger', name)), ...tags('root')];
  const level = loggers.map((tag) => attributeOf(tag, 'level')).find(Boolean);
  const consoleAppender = /ConsoleAppender.*?(?:<\/appender>|$)/s.exec(text)?.[0] ?? '';
  const filter = /ThresholdFilter.*/s.exec(consoleAppender)?.[0] ?? '';
  const threshold = /<level>([^<]*)<\/level>/.exec(filter)?.[1]?.trim();
  return {
    hasConsole: text.includes('ConsoleAppender') || tags('include').length > 0,
    levels: [level, threshold],
    variable: (name) => attributeOf(findTag('property', name), 'value'),
  };
}

const attributeOf = (tag: string | undefined, name: string): string | undefined =>
  new RegExp(`\\b${name}\\s*=\\s*["']([^"']*)["']`).exec(tag ?? '')?.[1];

function readLog4j(text: string): LoggingConfiguration {
  const properties = parseProperties(text);
  const keys = [...ELECTION_LOGGERS.map((name) => `log4j.logger.${name}`), 'log4j.rootLogger'];
  const level = keys.map((key) => properties.get(key)).find(Boolean);
  const consoleKey = [...properties].find(([, value]) => value.endsWith('ConsoleAppender'))?.[0];
  return {
    hasConsole: consoleKey !== undefined,
    levels: [level, properties.get(`${consoleKey}.Threshold`)],
    variable: (name) => properties.get(name),
  };
}
